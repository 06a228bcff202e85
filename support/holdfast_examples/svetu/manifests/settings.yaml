# The namespace, and the settings of the marketplace's programs. They read them once, at startup.
apiVersion: v1
kind: Namespace
metadata:
  name: set-by-kustomize
  labels:
    app: svetu
    holdfast.dev/faults: allowed   # holdfast may inject faults here
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: svetu-rollout              # who is served by the listings service
  labels: {app: svetu}
data:
  USE_MARKETPLACE_MICROSERVICE: "true"     # the feature flag; only exactly "true" enables it
  MARKETPLACE_ROLLOUT_PERCENT: "0"         # the percentage of ordinary customers
  MARKETPLACE_CANARY_USER_IDS: "1,2,3"     # the invited customers
  LISTINGS_GRPC_URL: listings:50051
  LISTINGS_SYNC_DIRECTIONS: both           # or to-listings, or to-monolith
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: svetu-monolith
  labels: {app: svetu}
data:
  MARKETPLACE_MICROSERVICE_TIMEOUT: 500ms  # the deadline of one request, including retries
  MARKETPLACE_RETRY_MAX_ATTEMPTS: "3"
  MARKETPLACE_RETRY_METHODS: reads         # or all
  MARKETPLACE_CB_FAILURE_THRESHOLD: "5"    # failures in a row that open the breaker
  MARKETPLACE_CB_SUCCESS_THRESHOLD: "2"    # successes that close it again
  MARKETPLACE_CB_TIMEOUT: 5s               # how long it stays open before a trial call
  MARKETPLACE_FALLBACK_TO_MONOLITH: "true"
  MARKETPLACE_ADMIN_OVERRIDE: "true"       # staff are served by the listings service
  MARKETPLACE_GRPC_RECONNECT_BACKOFF: 1s   # between two attempts to connect
  COVERAGE: "false"                        # whether to measure code coverage
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: svetu-listings
  labels: {app: svetu}
data:
  LISTINGS_SEARCH_INDEX: postgres          # or none
  LISTINGS_DB_POOL_MAX: "10"
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: svetu-common
  labels: {app: svetu}
data:
  MONOLITH_DATABASE: postgresql://svetu_app@svetu-postgres:5432/svetubd
  LISTINGS_DATABASE: postgresql://listings_app@listings-postgres:5433/listings
  SABOTAGE: ""                             # deliberate defects, comma separated
