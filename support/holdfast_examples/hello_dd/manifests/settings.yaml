# The namespace, and what the store's four programs are told; they read it once, at start.
apiVersion: v1
kind: Namespace
metadata:
  name: set-by-kustomize
  labels:
    app: hello-dd
    holdfast.dev/faults: allowed   # the suite may break things here
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: hello-dd-settings
  labels: {app: hello-dd}
data:
  POSTGRES_HOST: postgres
  POSTGRES_DB: inventory
  INVENTORY_SERVICE_URL: http://fault-proxy:8001
  PRICING_SERVICE_URL: http://fault-proxy:8002
  CALL_TIMEOUT_S: "1.0"            # the longest wait of the gateway for one call
  RETRY_ATTEMPTS: "2"              # for one call, the first included
  BREAKER_FAILURES: "5"            # in a row, until a service is left alone
  BREAKER_PAUSE_S: "3"             # for which it is left alone
  BREAKER_SUCCESSES: "3"           # good trials until it is trusted again
  ORDER_ABANDONED_S: "10"          # age at which a pending order is ended by the worker
  REPORT_ATTEMPTS: "3"
  OTEL_EXPORTER_OTLP_ENDPOINT: http://trace-store:4318
  OTEL_TRACES_SAMPLER: parentbased_traceidratio
  OTEL_TRACES_SAMPLER_ARG: "0.05"  # share of the requests whose caller does not decide it
  OTEL_BSP_SCHEDULE_DELAY: "500"   # milliseconds until a span is sent
  SABOTAGE: ""                     # deliberate defects, comma separated
