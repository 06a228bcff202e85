# The namespace, and what the marketplace's programs are told; they read it once, at start.
apiVersion: v1
kind: Namespace
metadata:
  name: set-by-kustomize
  labels:
    app: svetu
    holdfast.dev/faults: allowed   # the suite may break things here
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: svetu-rollout              # who is served by the listings service
  labels: {app: svetu}
data:
  USE_MARKETPLACE_MICROSERVICE: "true"     # the main switch; only this very word is on
  MARKETPLACE_ROLLOUT_PERCENT: "0"         # share of the ordinary customers
  MARKETPLACE_CANARY_USER_IDS: "1,2,3"     # those who are invited
  LISTINGS_GRPC_URL: listings:50051
  LISTINGS_SYNC_DIRECTIONS: both           # or to-listings, or to-monolith
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: svetu-monolith
  labels: {app: svetu}
data:
  MARKETPLACE_MICROSERVICE_TIMEOUT: 500ms  # patience for one request, all attempts included
  MARKETPLACE_RETRY_MAX_ATTEMPTS: "3"
  MARKETPLACE_RETRY_METHODS: reads         # or all
  MARKETPLACE_CB_FAILURE_THRESHOLD: "5"    # failures in a row that open the breaker
  MARKETPLACE_CB_SUCCESS_THRESHOLD: "2"    # successes that close it again
  MARKETPLACE_CB_TIMEOUT: 5s               # before the first trial
  MARKETPLACE_FALLBACK_TO_MONOLITH: "true"
  MARKETPLACE_ADMIN_OVERRIDE: "true"       # staff are served by the listings service
  MARKETPLACE_GRPC_RECONNECT_BACKOFF: 1s   # between two attempts to connect
  COVERAGE: "false"                        # measure which lines run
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
