# The sabotages of the jewelry shop. Each makes one deliberate change, which redeploying the shop reverts.
#   kind     fresh: redeployed from scratch with the folder named after its id | live: applied to the running shop
#            | switch: a name in SHOP_SWITCH of app-config, followed by a restart of all the application's pods
#   steps    what is done, in order: switch, patch, create, delete, database_config (merged into Patroni's live configuration),
#            scale (a workload outside the shop), run (a command in a pod, which may read a script),
#            wait_for_rollout (of a workload, before the next step)
#   restart  workloads that read the changed setting only at start
#   origin   where the idea comes from; "own" means that it was devised here, for a promise that no other sabotage covers
#   profile  the profile to prove it with, if it breaks a promise that applies to any website, database or cache
- id: JS-S-01
  kind: live
  change: "Deployment celery-beat, spec.replicas 0"
  must_fail: [JS-101, JS-402, JS-404, HF-01, HF-04]
  named_cause: "scheduler celery-beat has 0 of 1 replicas"
  origin: "document, troubleshooting (missing pods)"
  steps:
    - patch: {kind: deployment, name: celery-beat, body: {spec: {replicas: 0}}}
- id: JS-S-04
  kind: fresh
  change: "Job django-migrate, env MIGRATE_TARGET=sales:0002"
  must_fail: [JS-201, JS-402]
  named_cause: "1 unapplied migration: sales.0003"
  origin: "trap in the document's own tests (one applied migration counts as complete)"
- id: JS-S-05
  kind: live
  change: "ConfigMap app-config POSTGRES_HOST=jewelry-shop-db-repl, then rollout of django and celery-worker"
  must_fail: [JS-202, JS-203, JS-204, JS-205, JS-207, HF-04]
  named_cause: "connected to a follower: read-only transaction"
  origin: "general (writes routed to the wrong member); document, troubleshooting (database connection)"
  steps:
    - patch: {kind: configmap, name: app-config, body: {data: {POSTGRES_HOST: jewelry-shop-db-repl}}}
  restart: [Deployment/django, Deployment/celery-worker]
- id: JS-S-06
  kind: switch
  change: "any_password: the password is not compared at sign-in"
  must_fail: [JS-252]
  named_cause: "sign-in with a wrong password was accepted"
  origin: general
  steps: [{switch: any_password}]
- id: JS-S-07
  kind: switch
  change: "tax_before_discount: tax on the undiscounted sum, in binary floating point"
  must_fail: [JS-351]
  named_cause: "tax was computed before the discount"
  origin: "trap in the document's own tests (totals written by hand)"
  steps: [{switch: tax_before_discount}]
- id: JS-S-08
  kind: switch
  change: "keep_stock: a sale does not lower the quantity"
  must_fail: [JS-206, JS-207, JS-354]
  named_cause: "stock unchanged after a confirmed sale"
  origin: "trap in the document's own tests (the smoke script lowers stock by hand and cannot fail)"
  steps: [{switch: keep_stock}]
- id: JS-S-09
  kind: live
  change: "Secret app-secrets without DJANGO_SECRET_KEY: each pod generates its own key"
  must_fail: [JS-251, JS-606, JS-1053]
  named_cause: "DJANGO_SECRET_KEY missing: sign-ins are valid on one instance only"
  origin: "defect known in the real system (placeholder and short signing key)"
  steps:
    - patch: {kind: secret, name: app-secrets, type: json, body: [{op: remove, path: /data/DJANGO_SECRET_KEY}]}
  restart: [Deployment/django, Deployment/celery-worker]
- id: JS-S-10
  kind: switch
  change: "no_tenant_filter: goods, sales and branches are read without the shop filter over the platform connection"
  must_fail: [JS-301, JS-302]
  named_cause: "rows of another shop were returned"
  origin: general
  steps: [{switch: no_tenant_filter}]
- id: JS-S-11
  kind: switch
  change: "foreign_refs: branch and category are checked against the shop id in the body"
  must_fail: [JS-303]
  named_cause: "item stored with a branch of another shop"
  origin: "defect known in the real system"
  steps: [{switch: foreign_refs}]
- id: JS-S-12
  kind: switch
  change: "shared_search_cache: cache key of the till search without the shop id"
  must_fail: [JS-305]
  named_cause: "cached search results of another shop"
  origin: general
  steps: [{switch: shared_search_cache}]
- id: JS-S-13
  kind: switch
  change: "ignore_suspension: a shop's status is not checked"
  must_fail: [JS-304]
  named_cause: "suspended shop can still sell"
  origin: general
  steps: [{switch: ignore_suspension}]
- id: JS-S-14
  kind: switch
  change: "no_stock_lock: stock read without row lock, 100 ms before the write"
  must_fail: [JS-352, JS-354]
  named_cause: "more pieces sold than were in stock"
  origin: general
  steps: [{switch: no_stock_lock}]
- id: JS-S-15
  kind: switch
  change: "two_commits: each line deducts its stock in a separate transaction, before the sale is stored"
  must_fail: [JS-353, JS-354]
  named_cause: "stock lowered by a refused sale"
  origin: general
  steps: [{switch: two_commits}]
- id: JS-S-17
  kind: live
  change: "ConfigMap app-config CELERY_ACKS_LATE=False: work is acknowledged before it is done"
  must_fail: [JS-403]
  named_cause: "job lost with its worker (acknowledged before the work)"
  origin: general
  steps:
    - patch: {kind: configmap, name: app-config, body: {data: {CELERY_ACKS_LATE: "False"}}}
  restart: [Deployment/celery-worker]
- id: JS-S-18
  kind: switch
  change: "run_job_blindly: a redelivered job stores its results again"
  must_fail: [JS-403]
  named_cause: "steps executed twice after redelivery"
  origin: general
  steps: [{switch: run_job_blindly}]
- id: JS-S-19
  kind: live
  change: "Deployment celery-beat, spec.replicas 2"
  must_fail: [JS-404]
  named_cause: "two schedulers: the price update ran twice"
  origin: general
  steps:
    - patch: {kind: deployment, name: celery-beat, body: {spec: {replicas: 2}}}
  restart: [Deployment/celery-beat]
- id: JS-S-20
  kind: live
  change: "Deployment celery-worker, liveness command replaced by an import of the library"
  must_fail: [JS-405]
  named_cause: "the hung container was never restarted; liveness command:"
  origin: "defect known in the real system"
  steps:
    - patch:
        kind: deployment
        name: celery-worker
        type: json
        body:
          - op: replace
            path: /spec/template/spec/containers/0/livenessProbe/exec/command
            value: [python3, -c, import celery]
  restart: [Deployment/celery-worker]
- id: JS-S-21
  kind: live
  change: "database cluster configuration synchronous_mode=false"
  must_fail: [JS-501, JS-508, JS-512]
  named_cause: "no synchronous replica; confirmed sales lost after the supervisor froze"
  origin: general
  steps: [{database_config: {synchronous_mode: false}}]
- id: JS-S-23
  kind: live
  change: "database cluster configuration ttl=80"
  must_fail: [JS-503, JS-510, HF-04]
  named_cause: "lease of 80 s makes takeover slower than 30 s"
  origin: "document, troubleshooting (failover takes too long)"
  steps: [{database_config: {ttl: 80}}]
- id: JS-S-24
  kind: switch
  change: "ack_before_commit: 201 is sent, the commit follows 300 ms later"
  must_fail: [JS-502, JS-504]
  named_cause: "confirmed sales missing after failover"
  origin: general
  steps: [{switch: ack_before_commit}]
- id: JS-S-25
  kind: switch
  change: "pin_leader_address: the application keeps using the primary's address from its startup"
  must_fail: [JS-505, JS-507]
  named_cause: "pods confirm no write although the"
  origin: general
  steps: [{switch: pin_leader_address}]
- id: JS-S-26
  kind: live
  change: "database cluster configuration postgresql.use_pg_rewind=false"
  must_fail: [JS-506, JS-1152]
  named_cause: "former primary cannot rejoin: timelines diverged"
  origin: general
  steps: [{database_config: {postgresql: {use_pg_rewind: false}}}]
- id: JS-S-28
  kind: fresh
  change: "ConfigMap redis-config SENTINEL_RESOLVE_HOSTNAMES=no: the Sentinels start with the primary's IP address"
  must_fail: [JS-601, JS-603]
  named_cause: "Sentinels know 0 replicas: announced host names are not resolved"
  origin: "defect known in the real system"
- id: JS-S-29
  kind: live
  change: "ConfigMap redis-config REDIS_START_ROLE=by-name: the first server always starts as a primary"
  must_fail: [JS-604]
  named_cause: "restarted first server came up as second master"
  origin: "defect known in the real system"
  steps:
    - patch: {kind: configmap, name: redis-config, body: {data: {REDIS_START_ROLE: by-name}}}
  restart: [StatefulSet/redis]
- id: JS-S-30
  kind: fresh
  change: "ConfigMap redis-config REDIS_PERSISTENCE=no: no append-only file, no snapshots"
  must_fail: [JS-602, JS-701, JS-1151]
  named_cause: "gone from the cache"
  origin: "trap in the document's own tests (test deletes a server that may not hold the data)"
- id: JS-S-32
  kind: live
  change: "ConfigMap app-config REDIS_USE_SENTINEL=False: cache and queue use the first server only"
  must_fail: [JS-606, JS-608]
  named_cause: "application does not use the current cache primary"
  origin: "defect known in the real system (clients sent to a dead address)"
  steps:
    - patch: {kind: configmap, name: app-config, body: {data: {REDIS_USE_SENTINEL: "False"}}}
  restart: [Deployment/django, Deployment/celery-worker, Deployment/celery-beat]
- id: JS-S-33
  kind: switch
  change: "ready_needs_cache: readiness fails when the cache does not respond"
  must_fail: [JS-605]
  named_cause: "all pods taken out of service while the cache was down"
  origin: general
  steps: [{switch: ready_needs_cache}]
- id: JS-S-34
  kind: fresh
  change: "StatefulSet jewelry-shop-db, data volume emptyDir instead of the claim"
  must_fail: [JS-702, JS-1151]
  named_cause: "database data is not on a persistent volume"
  origin: general
- id: JS-S-35
  kind: live
  change: "Secret postgres-secrets without app-password; running pods keep their environment"
  must_fail: [JS-801, JS-1053, JS-1101]
  named_cause: "replacement pod cannot start: key app-password missing in Secret postgres-secrets"
  origin: "defect known in the real system (keys missing in the shipped secrets)"
  steps:
    - patch: {kind: secret, name: postgres-secrets, type: json, body: [{op: remove, path: /data/app-password}]}
- id: JS-S-37
  kind: live
  change: "Deployment django, no preStop and terminationGracePeriodSeconds 0"
  must_fail: [JS-1101]
  named_cause: "pods were stopped in the middle of requests"
  origin: general
  steps:
    - patch:
        kind: deployment
        name: django
        type: strategic
        body: {spec: {template: {spec: {terminationGracePeriodSeconds: 0, containers: [{name: django, lifecycle: null}]}}}}
  restart: [Deployment/django]
# JS-854 breaks only if the startup is slow. The proxy retries once, and the Service may pick the same pod again, so with
# one of four pods starting, 1 request in 16 fails. At 10 requests a second, 25 s give about 15 failures. The promise
# allows 3 of about 3,300. The delay is set after the rollout, which would otherwise replace every pod before the first
# new one answers.
- id: JS-S-38
  kind: live
  change: "Deployment django without readiness, liveness and startup checks, and new pods that need 25 s to start"
  must_fail: [JS-803, JS-854, JS-1102]
  named_cause: "pods receive requests although they do not answer"
  origin: "defect known in the real system (checks satisfied by a redirect)"
  steps:
    - patch:
        kind: deployment
        name: django
        type: json
        body:
          - {op: remove, path: /spec/template/spec/containers/0/readinessProbe}
          - {op: remove, path: /spec/template/spec/containers/0/livenessProbe}
          - {op: remove, path: /spec/template/spec/containers/0/startupProbe}
    - wait_for_rollout: Deployment/django
    - patch: {kind: configmap, name: app-config, body: {data: {SHOP_START_DELAY_S: "25"}}}
- id: JS-S-40
  kind: live
  change: "all PodDisruptionBudgets deleted"
  must_fail: [JS-805]
  named_cause: "no PodDisruptionBudget: two pods were evicted at once"
  origin: general
  steps:
    - delete: {kind: poddisruptionbudget, name: django-pdb}
    - delete: {kind: poddisruptionbudget, name: nginx-pdb}
    - delete: {kind: poddisruptionbudget, name: celery-worker-pdb}
    - delete: {kind: poddisruptionbudget, name: redis-pdb}
    - delete: {kind: poddisruptionbudget, name: redis-sentinel-pdb}
    - delete: {kind: poddisruptionbudget, name: jewelry-shop-db-pdb}
- id: JS-S-42
  kind: live
  change: "ResourceQuota jewelry-shop-quota, pods 18"
  must_fail: [JS-852, JS-1051, JS-1052]
  named_cause: "quota forbids further pods"
  origin: "defect known in the real system (quota blocked growth)"
  steps:
    - patch: {kind: resourcequota, name: jewelry-shop-quota, body: {spec: {hard: {pods: "18"}}}}
- id: JS-S-44
  kind: live
  change: "NetworkPolicy allow-sentinel-to-sentinel deleted"
  must_fail: [JS-901]
  named_cause: "sentinels cannot reach each other"
  origin: "defect known in the real system"
  steps:
    - delete: {kind: networkpolicy, name: allow-sentinel-to-sentinel}
- id: JS-S-46
  kind: switch
  change: "health_always_ok: the health pages return 200 without checking anything"
  must_fail: [JS-804, JS-1001]
  named_cause: "health page said ok while the database was down"
  origin: "trap in the document's own tests (TCP connect counts as health)"
  steps: [{switch: health_always_ok}]
- id: JS-S-47
  kind: live
  change: "ConfigMap app-config PROMETHEUS_MULTIPROC_DIR empty: each process reports only its own counters"
  must_fail: [JS-1002]
  named_cause: "counters differ from the traffic served"
  origin: general
  steps:
    - patch: {kind: configmap, name: app-config, body: {data: {PROMETHEUS_MULTIPROC_DIR: ""}}}
  restart: [Deployment/django]
- id: JS-S-48
  kind: live
  change: "Deployment metrics-server of the platform, replicas 0"
  must_fail: [JS-851, JS-852, JS-1003, HF-04]
  named_cause: "autoscaler has no metrics: metrics API not available"
  origin: "document, troubleshooting (HPA does not scale)"
  steps: [{scale: {namespace: kube-system, name: metrics-server, size: 0}}]
- id: JS-S-49
  kind: switch
  change: "log_credentials: body of sign-in requests is logged"
  must_fail: [JS-1004]
  named_cause: "password found in the log of a Django pod"
  origin: general
  steps: [{switch: log_credentials}]
# The shop never uses this Service, so only a direct check of it can find the mistake.
- id: JS-S-61
  kind: live
  change: "Service redis, selector component=sentinel: the cache's Service points to the Sentinels"
  must_fail: [JS-103]
  named_cause: "redis has endpoints that are not ready pods of its workload"
  origin: own
  steps:
    - patch: {kind: service, name: redis, body: {spec: {selector: {component: sentinel}}}}
- id: JS-S-62
  kind: live
  change: "Deployment django, env APP_VERSION=0.9.0: the old version is still running"
  must_fail: [JS-104]
  named_cause: "reports version 0.9.0"
  origin: own
  steps:
    - patch:
        kind: deployment
        name: django
        type: strategic
        body: {spec: {template: {spec: {containers: [{name: django, env: [{name: APP_VERSION, value: 0.9.0}]}]}}}}
  restart: [Deployment/django]
# Members, roles and replication all look healthy until the primary is lost.
- id: JS-S-63
  kind: live
  change: "database cluster configuration pause=true: automatic failover is off"
  must_fail: [JS-511]
  named_cause: "the failover is paused"
  origin: own
  steps: [{database_config: {pause: true}}]
# Pods get traffic while they terminate or start. The proxy retries once, so a startup of one second would
# fail at most one request. The slow startup alone is harmless (JS-H-13).
- id: JS-S-64
  kind: live
  change: "Service django-service, publishNotReadyAddresses true, and pods that need 8 s to start"
  must_fail: [JS-802]
  named_cause: "django-service also routes to unready pods"
  origin: own
  steps:
    - patch: {kind: service, name: django-service, body: {spec: {publishNotReadyAddresses: true}}}
    - patch: {kind: configmap, name: app-config, body: {data: {SHOP_START_DELAY_S: "8"}}}
# Each of the two proxy pods sticks to one application pod. Every request succeeds, but the third pod stays idle.
- id: JS-S-65
  kind: live
  change: "Service django-service, sessionAffinity ClientIP"
  must_fail: [JS-951]
  named_cause: "has served none of 100"
  origin: own
  steps:
    - patch: {kind: service, name: django-service, body: {spec: {sessionAffinity: ClientIP}}}
# The pod exits cleanly and is ready again within seconds, so a single check would miss the restart.
- id: JS-S-66
  kind: live
  change: "Deployment nginx, liveness probe that fails in the first seconds of every minute"
  must_fail: [JS-102]
  named_cause: "was restarted during the observation"
  origin: own
  steps:
    - patch:
        kind: deployment
        name: nginx
        type: strategic
        body:
          spec:
            template:
              spec:
                containers:
                  - name: nginx
                    livenessProbe:
                      httpGet: null
                      exec: {command: [sh, -c, 'test "$(date +%S)" -ge 8']}
                      initialDelaySeconds: 10
                      periodSeconds: 5
                      timeoutSeconds: 1
                      failureThreshold: 1
  restart: [Deployment/nginx]
# The workers are ready and respond, and receipts and prices still appear. Only the shops' own jobs never run.
- id: JS-S-67
  kind: live
  change: "Deployment celery-worker, env POSTGRES_PASSWORD taken from the key platform-password"
  must_fail: [JS-401]
  named_cause: "still QUEUED: no background worker has begun it"
  origin: own
  steps:
    - patch:
        kind: deployment
        name: celery-worker
        type: strategic
        body:
          spec:
            template:
              spec:
                containers:
                  - name: celery-worker
                    env:
                      - name: POSTGRES_PASSWORD
                        valueFrom: {secretKeyRef: {name: postgres-secrets, key: platform-password}}
  restart: [Deployment/celery-worker]
# Nothing fails until a replica stops responding. Then every sale waits for it.
- id: JS-S-68
  kind: live
  change: "database cluster configuration wal_sender_timeout=0, wal_receiver_timeout=0"
  must_fail: [JS-509]
  named_cause: "a silent replica is never dropped: wal_sender_timeout is 0"
  origin: own
  steps:
    - database_config: {postgresql: {parameters: {wal_sender_timeout: 0, wal_receiver_timeout: 0}}}
# This only shows when both replicas are lost. The primary still requires one, but counts one that has long been silent.
- id: JS-S-69
  kind: live
  change: "ConfigMap redis-config REDIS_MAX_LAG_S=60: a replica still counts after a minute of silence"
  must_fail: [JS-607]
  named_cause: "cache accepts writes that no replica has"
  origin: own
  steps:
    - patch: {kind: configmap, name: redis-config, body: {data: {REDIS_MAX_LAG_S: "60"}}}
  restart: [StatefulSet/redis]
- id: JS-S-70
  kind: live
  change: "NetworkPolicy allow-to-postgresql admits every namespace to port 5432"
  must_fail: [JS-902, JS-903]
  named_cause: "the database can be reached from outside the namespace"
  origin: own
  steps:
    - patch:
        kind: networkpolicy
        name: allow-to-postgresql
        type: json
        body: [{op: add, path: /spec/ingress/0/from/-, value: {namespaceSelector: {}}}]
- id: JS-S-71
  kind: live
  change: "NetworkPolicy allow-to-redis admits every pod of the shop's own namespace"
  must_fail: [JS-903]
  named_cause: "the cache can be reached by a probe pod inside the namespace"
  origin: own
  steps:
    - patch:
        kind: networkpolicy
        name: allow-to-redis
        type: json
        body: [{op: add, path: /spec/ingress/0/from/-, value: {podSelector: {}}}]
# The application scales up as promised, but never scales down.
- id: JS-S-72
  kind: live
  change: "HorizontalPodAutoscaler django-hpa, behavior.scaleDown.selectPolicy Disabled"
  must_fail: [JS-853]
  named_cause: "the extra replicas were not removed"
  origin: own
  steps:
    - patch:
        kind: horizontalpodautoscaler
        name: django-hpa
        body: {spec: {behavior: {scaleDown: {selectPolicy: Disabled}}}}
# Customers hardly notice, because two pods are left. The third stays assigned to the lost node.
- id: JS-S-73
  kind: live
  change: "Deployment django tolerates an unreachable node for an hour"
  must_fail: [JS-806]
  named_cause: "stay assigned to the lost node"
  origin: own
  steps:
    - patch:
        kind: deployment
        name: django
        body:
          spec:
            template:
              spec:
                tolerations:
                  - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 3600}
                  - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 3600}
  restart: [Deployment/django]
# Whether data is lost is a matter of luck, because other writers, including holdfast's, also flush these commits' WAL.
- id: JS-S-74
  kind: live
  change: "database cluster configuration synchronous_commit=local"
  must_fail: [JS-501]
  named_cause: "a write is confirmed before a second member has it on disk: synchronous_commit is local"
  origin: own
  steps: [{database_config: {postgresql: {parameters: {synchronous_commit: local}}}}]
# The database rejects a sale because its disk is full, and the shop ignores the error.
- id: JS-S-75
  kind: switch
  change: "ignore_full_disk: 201 is sent although the database had no space for the sale"
  must_fail: [JS-504]
  named_cause: "confirmed sales missing after failover"
  origin: own
  steps: [{switch: ignore_full_disk}]
# This only shows if Patroni stays frozen for longer than the promised recovery time.
- id: JS-S-76
  kind: switch
  change: "keep_blocked_connections: after a lock timeout, the application stays connected to the same database member"
  must_fail: [JS-508]
  named_cause: "although the primary"  # some or all writes fail: a pool that grows meanwhile reaches the new one
  origin: own
  steps: [{switch: keep_blocked_connections}]
# Every pod responds on its own port, but none can be reached through the Service.
- id: JS-S-77
  kind: live
  change: "Service django-service, port 80 points to port 8001 of the pods"
  must_fail: [JS-103, JS-104]
  named_cause: "django-service routes to port 8001, where no process listens"
  origin: general
  steps:
    - patch:
        kind: service
        name: django-service
        type: json
        body: [{op: replace, path: /spec/ports/0/targetPort, value: 8001}]
    - patch:   # behind a policy that drops its packets, a closed port cannot be told from an open one
        kind: networkpolicy
        name: allow-to-django
        type: json
        body: [{op: add, path: /spec/ingress/0/ports/-, value: {port: 8001}}]
# Pods are restarted needlessly while the database is down, and so recover later than it does.
- id: JS-S-78
  kind: live
  change: "Deployment django, liveness probe on the readiness page, which depends on the database"
  must_fail: [JS-804]
  named_cause: "its liveness probe failed after the database was hit"
  origin: general
  steps:
    - patch:
        kind: deployment
        name: django
        type: json
        body: [{op: replace, path: /spec/template/spec/containers/0/livenessProbe/httpGet/path, value: /health/ready/}]
  restart: [Deployment/django]
- id: WB-S-07
  kind: live
  change: "Deployment metrics-server of the platform, replicas 0: the autoscaler has no metrics"
  must_fail: [WB-109]
  named_cause: "autoscaler has no metrics: metrics API not available"
  origin: general
  profile: support/holdfast_examples/jewelry_shop/profiles/shop-website.yaml
  steps: [{scale: {namespace: kube-system, name: metrics-server, size: 0}}]
- id: JS-S-79
  kind: live
  change: "database cluster configuration archive_timeout=1h: on a quiet day a sale waits an hour for the backup"
  must_fail: [JS-703]
  named_cause: "archive_timeout is 3600 s"
  origin: own
  steps: [{database_config: {postgresql: {parameters: {archive_timeout: 1h}}}}]

# ------------------------------------------------------------------ what any database promises; PG-S-01 and -09: setups/patroni
- id: PG-S-02
  kind: fresh
  change: "StatefulSet jewelry-shop-db, env PATRONI_KUBERNETES_FOLLOWER_LABEL_VALUE=master: replicas get the primary's label"
  must_fail: [PG-101]
  named_cause: "3 members are labelled primary"
  origin: "defect known in several operators"
  profile: support/holdfast_examples/jewelry_shop/profiles/shop-database.yaml
- id: PG-S-03
  kind: live
  change: "database cluster configuration pause=true: automatic failover is off"
  must_fail: [PG-102, PG-103, PG-106, PG-119]
  named_cause: "no member may take over: the failover is paused"
  origin: general
  profile: support/holdfast_examples/jewelry_shop/profiles/shop-database.yaml
  steps: [{database_config: {pause: true}}]
- id: PG-S-04
  kind: live
  change: "database cluster configuration ttl=80"
  must_fail: [PG-103]
  named_cause: "lease of 80 s makes takeover slower than 30 s"
  origin: general
  profile: support/holdfast_examples/jewelry_shop/profiles/shop-database.yaml
  steps: [{database_config: {ttl: 80}}]
# A primary that is cut off keeps confirming writes that no replica will ever get.
- id: PG-S-05
  kind: live
  change: "database cluster configuration synchronous_mode=false: writes are confirmed before a replica has them"
  must_fail: [PG-104, PG-108]
  named_cause: "replicas are asynchronous"
  origin: "default of most installations"
  profile: support/holdfast_examples/jewelry_shop/profiles/shop-database-at-risk.yaml
  steps: [{database_config: {synchronous_mode: false}}]
- id: PG-S-15
  kind: live
  change: "database cluster configuration failsafe_mode=false: the primary steps down without the Kubernetes API"
  must_fail: [PG-118]
  named_cause: "failsafe_mode is off"
  origin: "default of most installations"
  profile: support/holdfast_examples/jewelry_shop/profiles/shop-database-without-api.yaml
  steps: [{database_config: {failsafe_mode: false}}]
- id: PG-S-06
  kind: live
  change: "database cluster configuration wal_sender_timeout=0, wal_receiver_timeout=0: commits wait for a dead replica"
  must_fail: [PG-107]
  named_cause: "a silent replica is never dropped: wal_sender_timeout is 0"
  origin: general
  profile: support/holdfast_examples/jewelry_shop/profiles/shop-database.yaml
  steps:
    - database_config: {postgresql: {parameters: {wal_sender_timeout: 0, wal_receiver_timeout: 0}}}
- id: PG-S-07
  kind: fresh
  change: "StatefulSet jewelry-shop-db, data volume emptyDir instead of the claim"
  must_fail: [PG-109]
  named_cause: "database data is not on a persistent volume"
  origin: general
  profile: support/holdfast_examples/jewelry_shop/profiles/shop-database.yaml
- id: PG-S-08
  kind: live
  change: "database cluster configuration recovery_min_apply_delay=60s: replicas apply changes a minute late"
  must_fail: [PG-110]
  named_cause: "is 60 s behind because of its recovery_min_apply_delay"
  origin: general
  profile: support/holdfast_examples/jewelry_shop/profiles/shop-database.yaml
  steps: [{database_config: {postgresql: {recovery_conf: {recovery_min_apply_delay: 60s}}}}]
- id: PG-S-13
  kind: live
  change: "database cluster configuration archive_timeout=0: a quiet database fills no WAL segment, and archives none"
  must_fail: [PG-116]
  named_cause: "archive_timeout is off"
  origin: "default of PostgreSQL"
  profile: support/holdfast_examples/jewelry_shop/profiles/shop-database-restored.yaml
  steps: [{database_config: {postgresql: {parameters: {archive_timeout: 0}}}}]
- id: PG-S-14
  kind: live
  change: "the archive lacks the first WAL segment of the latest backup"
  must_fail: [PG-116]
  named_cause: "the copy never leaves recovery"
  origin: "cloudnative-pg/plugin-barman-cloud#618"
  profile: support/holdfast_examples/jewelry_shop/profiles/shop-database-restored.yaml
  steps: [{run: {in: StatefulSet/pgbackrest, container: repository, command: bash -s, script: PG-S-14.sh}}]

# ------------------------------------------------------------------ what any cache promises
- id: RD-S-01
  kind: live
  change: "one Sentinel monitors an address where no server runs"
  must_fail: [RD-101]
  named_cause: "the Sentinels name 127.0.0.9 and"
  origin: "commonest trouble on Kubernetes"
  profile: support/holdfast_examples/jewelry_shop/profiles/shop-cache.yaml
  steps:
    # After any failover its peers have the higher epoch, and their hello messages would correct it.
    - run: {in: Pod/redis-sentinel-0, container: sentinel, command: redis-cli -e -p 26379 ACL SETUSER default -publish}
    - run: {in: Pod/redis-sentinel-0, container: sentinel, command: redis-cli -e -p 26379 SENTINEL REMOVE mymaster}
    - run:
        in: Pod/redis-sentinel-0
        container: sentinel
        command: redis-cli -e -p 26379 SENTINEL MONITOR mymaster 127.0.0.9 6379 2   # in its own pod, where no server listens
- id: RD-S-02
  kind: live
  change: "the quorum is 4, but there are only three Sentinels"
  must_fail: [RD-102, RD-103, RD-106]
  named_cause: "has no quorum: 4 must agree"
  origin: general
  profile: support/holdfast_examples/jewelry_shop/profiles/shop-cache.yaml
  steps:
    - run: {in: Pod/redis-sentinel-0, container: sentinel, command: redis-cli -e -p 26379 SENTINEL SET mymaster quorum 4}
    - run: {in: Pod/redis-sentinel-1, container: sentinel, command: redis-cli -e -p 26379 SENTINEL SET mymaster quorum 4}
    - run: {in: Pod/redis-sentinel-2, container: sentinel, command: redis-cli -e -p 26379 SENTINEL SET mymaster quorum 4}
- id: RD-S-03
  kind: live
  change: "replicas keep nothing on disk"
  must_fail: [RD-104]
  named_cause: "keeps nothing on disk"
  origin: general
  profile: support/holdfast_examples/jewelry_shop/profiles/shop-cache.yaml
  steps:
    - run: {in: Pod/redis-0, container: redis, command: bash, script: RD-S-03.sh}
    - run: {in: Pod/redis-1, container: redis, command: bash, script: RD-S-03.sh}
    - run: {in: Pod/redis-2, container: redis, command: bash, script: RD-S-03.sh}
- id: RD-S-04
  kind: fresh
  change: "ConfigMap redis-config REDIS_PERSISTENCE=no: no append-only file, no snapshots"
  must_fail: [RD-105]
  named_cause: "keeps nothing on disk"
  origin: general
  profile: support/holdfast_examples/jewelry_shop/profiles/shop-cache.yaml
# Everything looks healthy until a Sentinel is down. The remaining two then cannot reach the quorum.
- id: RD-S-05
  kind: live
  change: "the quorum is 3, so all three Sentinels must agree"
  must_fail: [RD-106]
  named_cause: "has no quorum: 3 must agree"
  origin: general
  profile: support/holdfast_examples/jewelry_shop/profiles/shop-cache.yaml
  steps:
    - run: {in: Pod/redis-sentinel-0, container: sentinel, command: redis-cli -e -p 26379 SENTINEL SET mymaster quorum 3}
    - run: {in: Pod/redis-sentinel-1, container: sentinel, command: redis-cli -e -p 26379 SENTINEL SET mymaster quorum 3}
    - run: {in: Pod/redis-sentinel-2, container: sentinel, command: redis-cli -e -p 26379 SENTINEL SET mymaster quorum 3}
- id: RD-S-06
  kind: live
  change: "every server is limited to 2 MB, and evicts the least recently used keys"
  must_fail: [RD-107]
  named_cause: "evicted: redis-"  # keys either are evicted or will soon be
  origin: general
  profile: support/holdfast_examples/jewelry_shop/profiles/shop-cache.yaml
  steps:
    - run: {in: Pod/redis-0, container: redis, command: redis-cli -e CONFIG SET maxmemory 2mb maxmemory-policy allkeys-lru}
    - run: {in: Pod/redis-1, container: redis, command: redis-cli -e CONFIG SET maxmemory 2mb maxmemory-policy allkeys-lru}
    - run: {in: Pod/redis-2, container: redis, command: redis-cli -e CONFIG SET maxmemory 2mb maxmemory-policy allkeys-lru}
