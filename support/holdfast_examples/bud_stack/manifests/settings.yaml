# The namespace, and the settings that the services read at startup. Lifetimes are short, so that tests see them expire.
apiVersion: v1
kind: Namespace
metadata:
  name: set-by-kustomize
  labels:
    app: bud-stack
    holdfast.dev/faults: allowed   # holdfast may inject faults here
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
  ACCESS_TOKEN_S: "60"                   # lifetime of an access token
  SESSION_S: "180"                       # until a user has to log in again
  REMEMBERED_SESSION_S: "1800"           # the same with "remember me"
  LOGIN_LIMIT: 10/10                     # attempts/seconds from one IP address
  REGISTER_LIMIT: 3/20
  REFRESH_LIMIT: 20/10
  LOCK_FAILURES: "5"                     # wrong passwords that lock an account, from any IP address
  LOCK_S: "8"                            # duration of that lockout
  RESET_CODE_S: "30"                     # lifetime of a password reset code
  FORWARDED_ALLOW_IPS: 127.0.0.1         # who may set X-Forwarded-For without the ingress's token
  CALL_TIMEOUT_S: "5"                    # one call to another service
  RECONCILE_S: "5"                       # interval for syncing the gateway's keys and routes from the database
  ENGINE_IMAGE: localhost/holdfast/bud-stack:1     # of a deployed model
  STATUS_SYNC_S: "5"                     # interval for polling clusters and deployed models
  CONNECT_TIMEOUT_S: "5"                 # one call to a cluster
  TRANSFER_TIMEOUT_S: "10"               # for downloading a model
  VERIFY_TIMEOUT_S: "15"                 # for a model's pods to become ready
  GATEWAY_REFRESH_MS: "500"              # interval for reloading all keys and routes from Redis
  GATEWAY_TABLE_MODE: memory             # or direct: Redis is queried for every request
  UPSTREAM_TIMEOUT_S: "5"                # for a model's complete response
  INTERNAL_TOKEN_REQUIRED: "true"        # internal routes need the services' token
  STATE_KEY_PREFIX: none                 # for Dapr; with another value the services do not share their state
  LOG_BODIES: "false"
  SABOTAGE: ""                           # deliberate defects, comma separated
