# A minimal Jaeger: one receiver, one store and one query endpoint. Its sample configuration opens a dozen more ports.
service:
  extensions: [jaeger_storage, jaeger_query, healthcheckv2]
  pipelines:
    traces: {receivers: [otlp], processors: [batch], exporters: [jaeger_storage_exporter]}
  telemetry: {metrics: {level: none}, logs: {level: warn}}
extensions:
  jaeger_storage: {backends: {memory: {memory: {max_traces: 5000}}}}   # about 70 MB; the oldest go first
  jaeger_query:
    storage: {traces: memory}
    http: {endpoint: "0.0.0.0:16686"}
    grpc: {endpoint: "127.0.0.1:16685"}   # unused, but cannot be disabled
  healthcheckv2: {use_v2: true, http: {endpoint: "0.0.0.0:13133"}}
receivers:
  otlp: {protocols: {http: {endpoint: "0.0.0.0:4318"}}}
processors:
  batch: {timeout: 200ms}                 # the longest delay before a span can be queried
exporters:
  jaeger_storage_exporter: {trace_storage: memory}
