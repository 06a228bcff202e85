# The namespace, and the settings that the cloud's programs read once at startup. Durations are in seconds.
apiVersion: v1
kind: Namespace
metadata:
  name: set-by-kustomize
  labels:
    app: persys-cloud
    holdfast.dev/faults: allowed                     # holdfast may inject faults here
    pod-security.kubernetes.io/enforce: privileged   # for the container engines
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: persys-cloud-settings
  labels: {app: persys-cloud}
data:
  DOMAIN: persys.local
  COREDNS_ADDR: coredns:53
  ETCD_ENDPOINTS: etcd:2379
  PROW_SCHEDULER_ADDR: prow-scheduler:8085   # the fallback if service discovery fails; empty for none
  PROW_TLS_SERVER_NAME: prow-scheduler       # the name required in a scheduler's certificate, at any address
  CENTRAL_URL: http://prow-scheduler:8084    # where agents register
  ALLOWED_CALLERS: api-gateway,persys-operator
  GITHUB_URL: http://github-stub:8090
  GITHUB_CLIENT_ID: persys-cloud
  PUBLIC_URL: http://api-gateway:8585        # the base URL of the OAuth callback

  NODE_CPU: "4.0"                  # cores and megabytes of a server: declared, not measured
  NODE_MEMORY_MB: "4096"
  NODE_LABELS: >-
    {"persys-agent-0": {"region": "us-west", "disk": "ssd"}, "persys-agent-1": {"region": "us-east", "disk": "hdd"},
    "*": {"region": "us-west"}}
  COMPOSE_ROOT: /opt               # the base directory of an order's localPath

  MONITOR_INTERVAL_S: "1"          # between two polls of all servers
  RECONCILE_INTERVAL_S: "2"        # between two rounds of repairs
  HEARTBEAT_INTERVAL_S: "2"
  NODE_CHECK_INTERVAL_S: "1"
  NODE_LOST_AFTER_S: "6"           # time without a heartbeat until a server is inactive
  FAILOVER_AFTER_S: "2"            # further time until its workloads are moved
  NODE_FORGET_AFTER_S: "30"        # time until an inactive server without workloads is deleted
  AGENT_TIMEOUT_S: "2"             # for one call to an agent
  STORE_TIMEOUT_S: "2"             # for one call to the database
  LAUNCH_GRACE_S: "3"              # time before a command to an agent is repeated
  RETRY_BASE_S: "1"                # backoff before the second repair; doubles for each further one
  RETRY_CAP_S: "8"
  RETRY_MAX: "5"                   # repairs before a workload is marked as Failed
  RETRY_RESET_S: "10"              # running for this long resets a workload's retry count
  PULL_MAX: "3"                    # attempts to fetch an image
  LEADER_LEASE_S: "4"
  ANNOUNCE_LEASE_S: "5"            # time until a crashed scheduler's DNS entry expires
  ANNOUNCE_TTL_S: "1"              # the TTL of the DNS records
  DISCOVERY_INTERVAL_S: "2"
  DISCOVERY_GRACE_S: "6"           # how long the last known schedulers are used if service discovery fails
  PROW_DEADLINE_S: "4.5"           # for one request to the schedulers, all attempts included
  COOLDOWN_S: "2"                  # how long a scheduler is tried last after a failure
  AGENT_HMAC_WINDOW_S: "10"        # the maximum difference between a signature's timestamp and the clock
  AGENT_WORKERS: "4"               # tasks that use the engine at the same time
  AGENT_QUEUE: "200"
  OAUTH_STATE_TTL_S: "30"          # time for a user to return from GitHub
  TOKEN_TTL_S: "3600"

  GATEWAY_CLIENT_CERT: required    # or optional
  PROW_CLIENT_CERT: required       # or optional, which also turns off the check of ALLOWED_CALLERS
  PROW_TLS_VERIFY: "on"
  REGISTRATION_CHECKS: "on"        # verify the signature and fields of registrations and heartbeats
  REPLAY_CHECK: "on"               # reject expired and replayed messages
  COORDINATION: "on"               # leader election and conditional writes
  PLACEMENT: spread                # or first: the first active server, whatever an order needs
  DISPATCH: background             # or inline: respond to an order only when its workload has started
  REPAIR: "on"                     # or log-only
  RETRY_POLICY: backoff            # or endless
  DOCUMENTED_ONLY: "false"         # true: no route, response field or server label that the published product lacks
  SABOTAGE: ""                     # deliberate defects, comma separated
