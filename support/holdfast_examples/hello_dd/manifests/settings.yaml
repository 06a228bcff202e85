# The namespace, and the settings of the store's four services, which read them once at startup.
apiVersion: v1
kind: Namespace
metadata:
  name: set-by-kustomize
  labels:
    app: hello-dd
    holdfast.dev/faults: allowed   # holdfast may inject faults here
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
  CALL_TIMEOUT_S: "1.0"            # the gateway's timeout for one call
  RETRY_ATTEMPTS: "2"              # attempts per call, including the first
  BREAKER_FAILURES: "5"            # consecutive failures that open the circuit breaker
  BREAKER_PAUSE_S: "3"             # how long the breaker stays open
  BREAKER_SUCCESSES: "3"           # successful trial calls that close it again
  ORDER_ABANDONED_S: "10"          # the age at which the worker fails a pending order
  REPORT_ATTEMPTS: "3"
  OTEL_EXPORTER_OTLP_ENDPOINT: http://trace-store:4318
  OTEL_TRACES_SAMPLER: parentbased_traceidratio
  OTEL_TRACES_SAMPLER_ARG: "0.05"  # the sampling rate, unless the caller has decided
  OTEL_BSP_SCHEDULE_DELAY: "500"   # milliseconds until a span is sent
  SABOTAGE: ""                     # deliberate defects, comma separated
