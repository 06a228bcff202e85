# The deliberate defects of bud-stack, one change each.
#   kind     live: changes the running system | switch: adds a name to SABOTAGE in the ConfigMap bud-settings
#   steps    what is done, in order
#   restart  workloads that read the changed setting only at start
#   origin   where the idea comes from; "own" = devised here, for promises that no other sabotage breaks
- id: BS-S-01
  kind: switch
  change: "announced-before-stored: budapp confirms a sign-up and a new cloud model 20 s before it stores them"
  must_fail: [BS-101, BS-201]
  named_cause: "the platform reported success before it had stored anything"
  origin: general
  steps: [{switch: announced-before-stored}]
  restart: [Deployment/budapp]
- id: BS-S-02
  kind: switch
  change: "uniqueness-by-lookup: budapp checks that a name is free and then stores it, without a lock"
  must_fail: [BS-101, BS-501]
  named_cause: "two requests at the same moment both got the same name"
  origin: general
  steps: [{switch: uniqueness-by-lookup}]
  spoils_data: true
- id: BS-S-03
  kind: switch
  change: "input-rules-off: budapp validates only the types of a request's fields"
  must_fail: [BS-102, BS-265, BS-267]
  named_cause: "invalid input was accepted"
  origin: document (its tests accept almost any status)
  steps: [{switch: input-rules-off}]
  restart: [Deployment/budapp]
- id: BS-S-04
  kind: switch
  change: "role-from-request: budapp takes the role and user type from the body of a sign-up or a profile change"
  must_fail: [BS-163]
  named_cause: "a customer became an administrator by asking for it"
  origin: published product
  steps: [{switch: role-from-request}]
  restart: [Deployment/budapp]
- id: BS-S-06
  kind: switch
  change: "login-names-the-account: budapp responds to an unknown email address with 'User not found'"
  must_fail: [BS-121]
  named_cause: "reveals whether an account exists"
  origin: general
  steps: [{switch: login-names-the-account}]
  restart: [Deployment/budapp]
- id: BS-S-07
  kind: switch
  change: "token-only-decoded: budapp decodes a token without verifying its signature or expiry"
  must_fail: [BS-123, BS-124]
  named_cause: "a session that the platform did not issue, or that has ended, was accepted"
  origin: general
  steps: [{switch: token-only-decoded}]
  restart: [Deployment/budapp]
- id: BS-S-08
  kind: switch
  change: "session-end-unchecked: budapp does not check whether a session has ended"
  must_fail: [BS-126, BS-406]
  named_cause: "the session still works after the logout"
  origin: published product
  steps: [{switch: session-end-unchecked}]
  restart: [Deployment/budapp]
- id: BS-S-09
  kind: switch
  change: "one-time-codes-reusable: budapp accepts refresh tokens and reset codes more than once"
  must_fail: [BS-124, BS-144]
  named_cause: "a one-time code worked twice"
  origin: published product
  steps: [{switch: one-time-codes-reusable}]
  restart: [Deployment/budapp]
- id: BS-S-11
  kind: live
  change: "setting FORWARDED_ALLOW_IPS=* for budapp: any client may set X-Forwarded-For"
  must_fail: [BS-141]
  named_cause: "a forged client IP address bypassed the rate limit"
  origin: published product
  steps: [{settings: {FORWARDED_ALLOW_IPS: "*"}}]
  restart: [Deployment/budapp]
- id: BS-S-12
  kind: live
  change: "setting LOG_BODIES=true for all services"
  must_fail: [BS-147]
  named_cause: "A password or key is in the logs"
  origin: published product
  steps: [{settings: {LOG_BODIES: "true"}}]
  restart: [Deployment/budmodel, Deployment/budsim, Deployment/budmetrics, Deployment/budcluster, Deployment/budgateway, Deployment/budapp]
- id: BS-S-13
  kind: switch
  change: "ownership-unchecked: budapp does not check who owns a project, workflow, API key or deployment"
  must_fail: [BS-161, BS-267]
  named_cause: "a stranger could read or change what belongs to another customer"
  origin: published product
  steps: [{switch: ownership-unchecked}]
  restart: [Deployment/budapp]
- id: BS-S-14
  kind: switch
  change: "gateway-project-unchecked: budgateway looks for a model in all projects"
  must_fail: [BS-303]
  named_cause: "an API key gave access to another project's model"
  origin: general
  steps: [{switch: gateway-project-unchecked}]
  restart: [Deployment/budgateway]
- id: BS-S-15
  kind: switch
  change: "cluster-driver-fake: budcluster reports success and a fixed cluster size, but creates nothing in the cluster"
  must_fail: [BS-221, BS-261, BS-301, BS-302, BS-344]
  named_cause: "the platform reports success, but has created nothing in the cluster"
  origin: document (its test cluster is constant data)
  steps: [{switch: cluster-driver-fake}]
  restart: [Deployment/budcluster]
- id: BS-S-16
  kind: switch
  change: "failures-swallowed: budapp only logs failed steps and calls, and the workflow stays in progress"
  must_fail: [BS-262, BS-342]
  named_cause: "a failure never reached the workflow"
  origin: published product
  steps: [{switch: failures-swallowed}]
  restart: [Deployment/budapp]
  spoils_data: true
- id: BS-S-17
  kind: switch
  change: "cancel-only-marks: budcluster confirms a cancellation, but continues the job"
  must_fail: [BS-264]
  named_cause: "the workflow continued after the cancellation"
  origin: published product (its test of cancelling cancels nothing)
  steps: [{switch: cancel-only-marks}]
  restart: [Deployment/budcluster]
- id: BS-S-19
  kind: switch
  change: "placement-constant: budsim suggests every cluster, always with one replica and the same price"
  must_fail: [BS-241, BS-505]
  named_cause: "the suggestion ignores the clusters' free capacity"
  origin: general
  steps: [{switch: placement-constant}]
  restart: [Deployment/budsim]
- id: BS-S-20
  kind: switch
  change: "no-rollback: budcluster removes nothing after a failed step"
  must_fail: [BS-262, BS-344]
  named_cause: "parts of a failed or removed model are still in the cluster"
  origin: published product
  steps: [{switch: no-rollback}]
  restart: [Deployment/budcluster]
- id: BS-S-21
  kind: live
  change: "setting GATEWAY_REFRESH_MS=600000 for budgateway: it keeps keys and routes for ten minutes"
  must_fail: [BS-266, BS-303]
  named_cause: "the gateway still accepts a removed model or a revoked key"
  origin: general
  steps: [{settings: {GATEWAY_REFRESH_MS: "600000"}}]
  restart: [Deployment/budgateway]
- id: BS-S-22
  kind: switch
  change: "state-guards-off: budapp lets any message change any state, and removes resources that are in use"
  must_fail: [BS-266, BS-267]
  named_cause: "something finished or still in use was changed"
  origin: general
  steps: [{switch: state-guards-off}]
  restart: [Deployment/budapp]
- id: BS-S-24
  kind: switch
  change: "outcomes-as-success: budgateway returns 200 for failed inference requests, and records them as successes"
  must_fail: [BS-307, BS-321]
  named_cause: "an error was reported as a success"
  origin: published product
  steps: [{switch: outcomes-as-success}]
  restart: [Deployment/budgateway]
- id: BS-S-25
  kind: switch
  change: "facts-doubled: budmetrics stores each record twice"
  must_fail: [BS-321, BS-502]
  named_cause: "a request was recorded twice"
  origin: published product
  steps: [{switch: facts-doubled}]
  spoils_data: true
- id: BS-S-26
  kind: switch
  change: "filters-ignored: budmetrics ignores the project filters of a query"
  must_fail: [BS-161, BS-321]
  named_cause: "the usage includes requests to other customers' models"
  origin: general
  steps: [{switch: filters-ignored}]
  restart: [Deployment/budmetrics]
- id: BS-S-27
  kind: switch
  change: "acknowledge-before-handling: budapp and budmetrics acknowledge a message before they have handled it"
  must_fail: [BS-342, BS-345]
  named_cause: "a message was lost"
  origin: general
  steps: [{switch: acknowledge-before-handling}]
  restart: [Deployment/budapp, Deployment/budmetrics]
  spoils_data: true
- id: BS-S-28
  kind: switch
  change: "invocation-repeated: budapp sends every job request twice, with different idempotency keys"
  must_fail: [BS-341]
  named_cause: "the cluster service got the same request twice"
  origin: general
  steps: [{switch: invocation-repeated}]
  restart: [Deployment/budapp]
- id: BS-S-31
  kind: live
  change: "manifest budapp and budgateway: terminationGracePeriodSeconds 0"
  must_fail: [BS-403, BS-404]
  named_cause: "in-flight requests were cut off"
  origin: general
  steps:
    - patch: {kind: deployment, name: budapp, body: {spec: {template: {spec: {terminationGracePeriodSeconds: 0}}}}}
    - patch: {kind: deployment, name: budgateway, body: {spec: {template: {spec: {terminationGracePeriodSeconds: 0}}}}}
  restart: [Deployment/budapp, Deployment/budgateway]
- id: BS-S-33
  kind: live
  change: "setting GATEWAY_TABLE_MODE=direct for budgateway: it queries Redis for every request, with no copy in memory"
  must_fail: [BS-406]
  named_cause: "requests fail while the cache is down"
  origin: general
  steps: [{settings: {GATEWAY_TABLE_MODE: "direct"}}]
  restart: [Deployment/budgateway]
- id: BS-S-35
  kind: switch
  change: "slow-two-percent: budgateway delays 2 % of the inference requests by 1.5 s"
  must_fail: [BS-502]
  named_cause: "Fewer than 99 % of the served customers got a response within 1 second"
  origin: general
  steps: [{switch: slow-two-percent}]
  restart: [Deployment/budgateway]
- id: BS-S-36
  kind: switch
  change: "gateway-native-open: budgateway serves POST /inference without an API key"
  must_fail: [BS-303]
  named_cause: "the gateway's /inference route needs no API key"
  origin: published product
  steps: [{switch: gateway-native-open}]
  restart: [Deployment/budgateway]
- id: BS-S-48
  kind: live
  change: "setting STATE_KEY_PREFIX=appid for the component `state` of the sidecars, so that each service sees only its own values"
  must_fail: [BS-346]
  named_cause: "a value stored through one sidecar cannot be read through another"
  origin: general (Dapr's default)
  steps: [{settings: {STATE_KEY_PREFIX: appid}}]
  restart: [Deployment/budapp, Deployment/budcluster]
- id: BS-S-49
  kind: live
  change: "setting INTERNAL_TOKEN_REQUIRED=false: internal routes accept any caller"
  must_fail: [BS-343]
  named_cause: "from a caller with no credential"
  origin: own
  steps: [{settings: {INTERNAL_TOKEN_REQUIRED: "false"}}]
  restart: [Deployment/budmodel, Deployment/budsim, Deployment/budmetrics, Deployment/budcluster, Deployment/budgateway, Deployment/budapp]
- id: BS-S-50
  kind: live
  change: "setting BUDMETRICS_URL: the application calls the usage service at an address where nothing listens"
  must_fail: [BS-602]
  named_cause: "the usage service"
  origin: own
  steps: [{settings: {BUDMETRICS_URL: "http://127.0.0.1:1"}}]
  restart: [Deployment/budapp]
- id: BS-S-51
  kind: switch
  change: "workflows-forgotten: a budcluster pod resumes only the workflows that it has started itself"
  must_fail: [BS-401]
  named_cause: "no new pod has resumed the workflow"
  origin: own
  steps: [{switch: workflows-forgotten}]
  restart: [Deployment/budcluster]
  spoils_data: true
- id: BS-S-52
  kind: live
  change: "setting STATUS_SYNC_S=3600: budcluster polls clusters and deployed models only once an hour"
  must_fail: [BS-408]
  named_cause: "does not show within 15 s what has happened in the cluster"
  origin: own
  steps: [{settings: {STATUS_SYNC_S: "3600"}}]
  restart: [Deployment/budcluster]
- id: BS-S-53
  kind: switch
  change: "projects-stored-late: budapp confirms a new project, and stores it three seconds later"
  must_fail: [BS-405]
  named_cause: "acknowledged writes are missing"
  origin: own
  steps: [{switch: projects-stored-late}]
  restart: [Deployment/budapp]
