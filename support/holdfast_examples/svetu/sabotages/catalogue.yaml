# The marketplace's sabotages: deliberate defects of one change each. Redeploying the marketplace reverts them.
#   kind         fresh: delete the marketplace, and redeploy it with the files in the folder named after the id
#                live: change the running marketplace
#                switch: name the defect in SABOTAGE in the ConfigMap svetu-common, and restart all three programs
#   named_cause  text that must appear in the first lines of a failure's message
#   steps        the changes to apply, in order
#   restart      workloads that read the changed setting only at startup
#   spoils_data  the defect corrupts the databases, so they are recreated afterwards
#   origin       where the idea comes from; "own" means devised here, for promises that no other sabotage covers
- id: SV-S-01
  kind: switch
  change: "route-ignored: all requests about private listings go to the service, whatever routing the metrics record"
  must_fail: [SV-301, SV-303, SV-309, SV-402]
  named_cause: "requests reached the listings service although the rollout does not allow it"
  origin: defect known in the real system
  steps: [{switch: route-ignored}]
- id: SV-S-02
  kind: live
  change: "ConfigMap svetu-rollout: MARKETPLACE_CANARY_USER_IDS is misspelt as MARKETPLACE_CANARY_USERIDS"
  must_fail: [SV-109, SV-302]
  named_cause: "the list of invited customers is empty, and a setting's name may be misspelt"
  origin: defect known in the real system
  steps:
    - patch:
        kind: configmap
        name: svetu-rollout
        body: {data: {MARKETPLACE_CANARY_USER_IDS: null, MARKETPLACE_CANARY_USERIDS: "1,2,3"}}
  restart: [Deployment/monolith]
- id: SV-S-03
  kind: switch
  change: "salted-hash: each process hashes customers to different rollout buckets"
  must_fail: [SV-304, SV-306]
  named_cause: "customers switched backends after a restart"
  origin: general
  steps: [{switch: salted-hash}]
- id: SV-S-04
  kind: switch
  change: "raw-share: any number is accepted as the rollout percentage, even 150 and 12.5"
  must_fail: [SV-311]
  named_cause: "although the rollout percentage is invalid"
  origin: "the check in svetu's test document could not fail"
  steps: [{switch: raw-share}]
- id: SV-S-05
  kind: switch
  change: "reason-constant: log and counters always give the reason rollout_percent"
  must_fail: [SV-309]
  named_cause: "the monolith logged the wrong routing reason"
  origin: general
  steps: [{switch: reason-constant}]
- id: SV-S-06
  kind: switch
  change: "drop-token: calls to the listings service carry no token"
  must_fail: [SV-203]
  named_cause: "the customer's token was not forwarded to the listings service"
  origin: defect known in the real system
  steps: [{switch: drop-token}]
- id: SV-S-07
  kind: switch
  change: "no-signature-check: signatures of tokens are not checked"
  must_fail: [SV-204]
  named_cause: "a forged sign-in was accepted"
  origin: general
  steps: [{switch: no-signature-check}]
- id: SV-S-08
  kind: switch
  change: "owner-from-body: the customer is identified by the user id in the request, not by the token"
  must_fail: [SV-203]
  named_cause: "a customer was able to change another seller's listing"
  origin: defect known in the real system
  steps: [{switch: owner-from-body}]
- id: SV-S-10
  kind: switch
  change: "health-always-serving: every gRPC health check, for any service name, returns SERVING"
  must_fail: [SV-101, SV-703]
  named_cause: "the listings service calls itself ready although it is not"
  origin: defect known in the real system
  steps: [{switch: health-always-serving}]
- id: SV-S-11
  kind: switch
  change: "slow-health: the gRPC health check takes 4 s (Kubernetes probes over HTTP and does not notice)"
  must_fail: [SV-101, SV-110]
  named_cause: "the gRPC health check did not respond within"
  origin: "the limits of 3 s and 10 s in svetu's test document"
  steps: [{switch: slow-health}]
- id: SV-S-12
  kind: fresh
  change: "MIGRATE_UPTO=003 for the listings database: foreign keys and the table of attributes are missing"
  must_fail: [SV-103, SV-405]
  named_cause: "the schema of the listings database is incomplete"
  origin: defect known in the real system
- id: SV-S-13
  kind: switch
  change: "shared-answer: concurrent calls share one variable for the requested listing id"
  must_fail: [SV-206]
  named_cause: "a customer got the wrong listing"
  origin: general
  steps: [{switch: shared-answer}]
- id: SV-S-14
  kind: switch
  change: "failures-as-empty: a read that fails for any reason returns an empty, successful response"
  must_fail: [SV-201, SV-613]
  named_cause: "a read returned 200 instead of an error"
  origin: defect known in the real system
  steps: [{switch: failures-as-empty}]
- id: SV-S-16
  kind: live
  change: "ConfigMap svetu-rollout LISTINGS_SYNC_DIRECTIONS=to-monolith for listings-sync"
  must_fail: [SV-402, SV-406, SV-411]
  named_cause: "listings published in the monolith did not reach the listings service"
  origin: "the check in svetu's test document passed with nothing copied"
  steps:
    - patch: {kind: configmap, name: svetu-rollout, body: {data: {LISTINGS_SYNC_DIRECTIONS: "to-monolith"}}}
  restart: [Deployment/listings-sync]
- id: SV-S-17
  kind: switch
  change: "sync-ack-first: a change is deleted from the outbox before it has been copied"
  must_fail: [SV-411]
  named_cause: "changes made during the outage were never copied"
  origin: general
  steps: [{switch: sync-ack-first}]
  spoils_data: true
- id: SV-S-18
  kind: switch
  change: "sync-insert-only: a listing that the other backend already has is not copied again"
  must_fail: [SV-406]
  named_cause: "a change to a listing was not copied to the other backend"
  origin: general
  steps: [{switch: sync-insert-only}]
  spoils_data: true
- id: SV-S-19
  kind: switch
  change: "sync-whole-prices: prices are copied without their cents"
  must_fail: [SV-402]
  named_cause: "prices differ between the monolith and the listings service"
  origin: "the check in svetu's test document compared existence, not content"
  steps: [{switch: sync-whole-prices}]
  spoils_data: true
- id: SV-S-20
  kind: switch
  change: "index-keeps-removed: removed listings stay in the search index"
  must_fail: [SV-404, SV-406]
  named_cause: "removed listings are still in the search index"
  origin: defect known in the real system
  steps: [{switch: index-keeps-removed}]
  spoils_data: true
- id: SV-S-21
  kind: switch
  change: "ack-before-commit: publishing is confirmed first and stored 3 s later"
  must_fail: [SV-406]
  named_cause: "a listing was confirmed before it was stored"
  origin: general
  steps: [{switch: ack-before-commit}]
  spoils_data: true
- id: SV-S-23
  kind: live
  change: "ConfigMap svetu-monolith MARKETPLACE_FALLBACK_TO_MONOLITH=false for monolith"
  must_fail: [SV-603, SV-701]
  named_cause: "customers got errors instead of a fallback response from the monolith"
  origin: "the check in svetu's test document asserted nothing"
  steps:
    - patch: {kind: configmap, name: svetu-monolith, body: {data: {MARKETPLACE_FALLBACK_TO_MONOLITH: "false"}}}
  restart: [Deployment/monolith]
- id: SV-S-24
  kind: live
  change: "ConfigMap svetu-monolith MARKETPLACE_CB_FAILURE_THRESHOLD=1000000 for monolith"
  must_fail: [SV-604]
  named_cause: "the listings service is still called"
  origin: defect known in the real system
  steps:
    - patch: {kind: configmap, name: svetu-monolith, body: {data: {MARKETPLACE_CB_FAILURE_THRESHOLD: "1000000"}}}
  restart: [Deployment/monolith]
- id: SV-S-26
  kind: switch
  change: "breaker-counts-refusals: the circuit breaker counts rejected requests as failures"
  must_fail: [SV-607]
  named_cause: "the monolith treated rejected requests as failures of the listings service"
  origin: defect known in the real system
  steps: [{switch: breaker-counts-refusals}]
- id: SV-S-27
  kind: live
  change: "ConfigMap svetu-monolith MARKETPLACE_RETRY_MAX_ATTEMPTS=1 for monolith"
  must_fail: [SV-608]
  named_cause: "less than 3 calls to the listings service"
  origin: "the check in svetu's test document made a request that is never retried"
  steps:
    - patch: {kind: configmap, name: svetu-monolith, body: {data: {MARKETPLACE_RETRY_MAX_ATTEMPTS: "1"}}}
  restart: [Deployment/monolith]
- id: SV-S-28
  kind: live
  change: "ConfigMap svetu-monolith MARKETPLACE_RETRY_METHODS=all for monolith"
  must_fail: [SV-608]
  named_cause: "more than 1 calls to the listings service"
  origin: defect known in the real system
  steps:
    - patch: {kind: configmap, name: svetu-monolith, body: {data: {MARKETPLACE_RETRY_METHODS: "all"}}}
  restart: [Deployment/monolith]
- id: SV-S-29
  kind: switch
  change: "fallback-on-unknown: when the outcome of publishing is unknown, the monolith publishes a copy of its own"
  must_fail: [SV-609]
  named_cause: "publishing a listing once created a duplicate"
  origin: defect known in the real system
  steps: [{switch: fallback-on-unknown}]
- id: SV-S-30
  kind: switch
  change: "slow-calls=50:300ms: every 50th read, list or search takes 300 ms longer"
  must_fail: [SV-502, SV-507]
  named_cause: "requests took longer than 200 ms"
  origin: general
  steps: [{switch: "slow-calls=50:300ms"}]
- id: SV-S-31
  kind: switch
  change: "slow-calls=10:150ms: every 10th read, list or search takes 150 ms longer"
  must_fail: [SV-502]
  named_cause: "requests took longer than 100 ms"
  origin: "the check in svetu's test document counted fast errors as successes"
  steps: [{switch: "slow-calls=10:150ms"}]
- id: SV-S-32
  kind: switch
  change: "fail-every=400: every 400th call ends in INTERNAL"
  must_fail: [SV-503, SV-507]
  named_cause: "the monolith had to respond in place of the listings service"
  origin: "the check in svetu's test document accepted 90 %"
  steps: [{switch: fail-every=400}]
- id: SV-S-33
  kind: switch
  change: "leak=16KiB: every call leaks 16 KiB of memory"
  must_fail: [SV-503, SV-507]
  named_cause: "needs more memory with every request"
  origin: "the check in svetu's test document did not measure memory"
  steps: [{switch: leak=16KiB}]
- id: SV-S-34
  kind: live
  change: "ConfigMap svetu-monolith MARKETPLACE_GRPC_RECONNECT_BACKOFF=120s for monolith"
  must_fail: [SV-605]
  named_cause: "the monolith did not connect to the listings service again although it is ready"
  origin: default of the gRPC library
  steps:
    - patch: {kind: configmap, name: svetu-monolith, body: {data: {MARKETPLACE_GRPC_RECONNECT_BACKOFF: "120s"}}}
  restart: [Deployment/monolith]
- id: SV-S-37
  kind: fresh
  change: "StatefulSet svetu-postgres keeps its data in an emptyDir instead of a PersistentVolumeClaim"
  must_fail: [SV-703]
  named_cause: "the schema of the monolith database is incomplete"
  origin: general
- id: SV-S-39
  kind: switch
  change: "coarse-buckets: customers are hashed to 128 rollout buckets instead of 100"
  must_fail: [SV-304]
  named_cause: "fewer customers were routed to the listings service"
  origin: general
  steps: [{switch: coarse-buckets}]
- id: SV-S-40
  kind: fresh
  change: "sync-reversed-pictures: pictures are copied in the opposite order"
  must_fail: [SV-403]
  named_cause: "a listing's pictures or their order differ between the two backends"
  origin: "the check in svetu's test document counted pictures only"
- id: SV-S-41
  kind: live
  change: "Service listings: the gRPC port targets the HTTP health port"
  must_fail: [SV-102]
  named_cause: "the listings service did not respond"
  origin: own
  steps:
    - patch:
        kind: service
        name: listings
        body: {spec: {ports: [{name: grpc, port: 50051, targetPort: http}, {name: http, port: 8086, targetPort: http}]}}
- id: SV-S-42
  kind: live
  change: "ConfigMap svetu-listings LISTINGS_SEARCH_INDEX=none for listings"
  must_fail: [SV-105]
  named_cause: "the search index was not used"
  origin: own
  steps:
    - patch: {kind: configmap, name: svetu-listings, body: {data: {LISTINGS_SEARCH_INDEX: "none"}}}
  restart: [Deployment/listings]
- id: SV-S-43
  kind: live
  change: "ConfigMap svetu-rollout LISTINGS_GRPC_URL=listings:50052 for monolith"
  must_fail: [SV-106]
  named_cause: "the monolith responded in place of the listings service"
  origin: own
  steps:
    - patch: {kind: configmap, name: svetu-rollout, body: {data: {LISTINGS_GRPC_URL: "listings:50052"}}}
  restart: [Deployment/monolith]
- id: SV-S-44
  kind: live
  change: "ConfigMap svetu-monolith MARKETPLACE_MICROSERVICE_TIMEOUT=30s for monolith"
  must_fail: [SV-601]
  named_cause: "customers may have to wait too long for the listings service"
  origin: own
  steps:
    - patch: {kind: configmap, name: svetu-monolith, body: {data: {MARKETPLACE_MICROSERVICE_TIMEOUT: "30s"}}}
  restart: [Deployment/monolith]
- id: SV-S-45
  kind: live
  change: "Deployment monolith replaces all its pods at once (strategy Recreate)"
  must_fail: [SV-702]
  named_cause: "all old pods are terminated before a new one starts"
  origin: own
  steps:
    - patch: {kind: deployment, name: monolith, body: {spec: {strategy: {type: Recreate, rollingUpdate: null}}}}
