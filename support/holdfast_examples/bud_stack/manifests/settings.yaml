# The namespace, and what the services are told; they read it once, at start. Times are short, so that their end can be seen.
apiVersion: v1
kind: Namespace
metadata:
  name: set-by-kustomize
  labels:
    app: bud-stack
    holdfast.dev/faults: allowed   # the suite may break things here
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: bud-settings
  labels: {app: bud-stack}
data:
  POSTGRES_HOST: postgresql
  REDIS_HOST: redis
  BUDCLUSTER_URL: http://fault-proxy:3003
  BUDSIM_URL: http://fault-proxy:3002
  BUDMODEL_URL: http://fault-proxy:3004
  BUDMETRICS_URL: http://fault-proxy:3005
  OPERATOR_EMAIL: operator@example.com   # the first account
  ACCESS_TOKEN_S: "60"                   # until access has to be renewed
  SESSION_S: "180"                       # until people have to log in again
  REMEMBERED_SESSION_S: "1800"           # the same for those who asked to be remembered
  LOGIN_LIMIT: 10/10                     # attempts/seconds from one address
  REGISTER_LIMIT: 3/20
  REFRESH_LIMIT: 20/10
  LOCK_FAILURES: "5"                     # wrong passwords for one account, from wherever
  LOCK_S: "8"                            # for which it is locked then
  RESET_CODE_S: "30"                     # for which a mailed code is valid
  FORWARDED_ALLOW_IPS: 127.0.0.1         # who may name the address of a sender, beside an entrance with its token
  CALL_TIMEOUT_S: "5"                    # one call to another service
  RECONCILE_S: "5"                       # between two comparisons of the gateway's keys and routes with the database
  ENGINE_IMAGE: holdfast/bud-stack:1     # of a deployed model
  STATUS_SYNC_S: "5"                     # between two looks at clusters and deployed models
  CONNECT_TIMEOUT_S: "5"                 # one call to a cluster
  TRANSFER_TIMEOUT_S: "10"               # until a model is fetched
  VERIFY_TIMEOUT_S: "15"                 # until its instances are ready
  GATEWAY_REFRESH_MS: "500"              # between two readings of all keys and routes
  GATEWAY_TABLE_MODE: memory             # or direct: the cache is asked for every question
  UPSTREAM_TIMEOUT_S: "5"                # the whole answer of a model
  INTERNAL_TOKEN_REQUIRED: "true"        # internal functions need the credential of the services
  STATE_KEY_PREFIX: none                 # for the sidecars; with any other nobody reads the values of another
  LOG_BODIES: "false"
  SABOTAGE: ""                           # deliberate defects, comma separated
