# The store without Jaeger: there is no trace store, and no service exports spans.
services:
  trace-store: {profiles: [omitted]}
  api-gateway: &without-traces {environment: {OTEL_EXPORTER_OTLP_ENDPOINT: ""}}
  inventory-service: *without-traces
  pricing-service: *without-traces
  gateway-worker: *without-traces
