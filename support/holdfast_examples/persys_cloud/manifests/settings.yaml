# The namespace, and what the cloud's programs are told; they read it once, at start. Times are seconds.
apiVersion: v1
kind: Namespace
metadata:
  name: set-by-kustomize
  labels:
    app: persys-cloud
    holdfast.dev/faults: allowed                     # the suite may break things here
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
  PROW_SCHEDULER_ADDR: prow-scheduler:8085   # used when service discovery fails; empty: nobody is
  PROW_TLS_SERVER_NAME: prow-scheduler       # that a scheduler must prove, under whichever address
  CENTRAL_URL: http://prow-scheduler:8084    # where agents register
  ALLOWED_CALLERS: api-gateway,persys-operator
  GITHUB_URL: http://github-stub:8090
  GITHUB_CLIENT_ID: persys-cloud
  PUBLIC_URL: http://api-gateway:8585        # where people come back from GitHub

  NODE_CPU: "4.0"                  # cores and megabytes of a server: declared, not measured
  NODE_MEMORY_MB: "4096"
  NODE_LABELS: >-
    {"persys-agent-0": {"region": "us-west", "disk": "ssd"}, "persys-agent-1": {"region": "us-east", "disk": "hdd"},
    "*": {"region": "us-west"}}
  COMPOSE_ROOT: /opt               # below which ordered folders lie

  MONITOR_INTERVAL_S: "1"          # between two looks at all servers
  RECONCILE_INTERVAL_S: "2"        # between two rounds of repairs
  HEARTBEAT_INTERVAL_S: "2"
  NODE_CHECK_INTERVAL_S: "1"
  NODE_LOST_AFTER_S: "6"           # of silence until a server is inactive
  FAILOVER_AFTER_S: "2"            # more until its workloads move
  NODE_FORGET_AFTER_S: "30"        # until an inactive server without workloads is forgotten
  AGENT_TIMEOUT_S: "2"             # for one call to an agent
  STORE_TIMEOUT_S: "2"             # for one call to the database
  LAUNCH_GRACE_S: "3"              # after an agent was told something, before it is told again
  RETRY_BASE_S: "1"                # before the second repair; twice as long before each further one
  RETRY_CAP_S: "8"
  RETRY_MAX: "5"                   # repairs until a workload has failed
  RETRY_RESET_S: "10"              # for which it must run until they are counted anew
  PULL_MAX: "3"                    # attempts to fetch an image
  LEADER_LEASE_S: "4"
  ANNOUNCE_LEASE_S: "5"            # until the entry of a scheduler that has crashed is gone
  ANNOUNCE_TTL_S: "1"              # for which an answer of the DNS server may be kept
  DISCOVERY_INTERVAL_S: "2"
  DISCOVERY_GRACE_S: "6"           # for which the last known schedulers are used without service discovery
  PROW_DEADLINE_S: "4.5"           # for one request to the schedulers, all attempts included
  COOLDOWN_S: "2"                  # for which a scheduler that has failed is tried last
  AGENT_HMAC_WINDOW_S: "10"        # by which the moment of a signature may differ from the clock
  AGENT_WORKERS: "4"               # tasks that use the engine at the same time
  AGENT_QUEUE: "200"
  OAUTH_STATE_TTL_S: "30"          # to come back from GitHub
  TOKEN_TTL_S: "3600"

  GATEWAY_CLIENT_CERT: required    # or optional
  PROW_CLIENT_CERT: required       # or optional: then the caller is not checked either
  PROW_TLS_VERIFY: "on"
  REGISTRATION_CHECKS: "on"        # of signature and fields
  REPLAY_CHECK: "on"               # of age and repetition
  COORDINATION: "on"               # one leader, and conditions in transactions
  PLACEMENT: spread                # or first: the first active server, whatever an order needs
  DISPATCH: background             # or inline: an order is answered when the work is done
  REPAIR: "on"                     # or log-only
  RETRY_POLICY: backoff            # or endless
  SABOTAGE: ""                     # deliberate defects, comma separated
