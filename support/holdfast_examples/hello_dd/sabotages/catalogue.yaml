# The store's sabotages: deliberate defects of one change each. Redeploying the store reverts them.
#   kind     fresh: removed, then deployed from the folder named after the id | live: applied to the running store
#            | switch: added to SABOTAGE in hello-dd-settings, after which all four services are restarted
#   steps    the changes to apply, in order
#   restart  workloads that read the changed setting only at start
#   origin   where the defect comes from; "own" = invented here, for promises that no other sabotage covers
#   profile  the profile to prove it with, if it breaks a promise of any website (features/web)
#   on_compose  the keys that differ on Docker Compose
- id: HD-S-01
  kind: fresh
  change: "Deployment pricing-service: the readiness probe requests /nowhere"
  must_fail: [HD-101]
  named_cause: "Readiness probe failed: HTTP probe failed with statuscode: 404"
  on_compose: {named_cause: "fails its health check"}
  origin: "document (its waiting script does not exist)"
- id: HD-S-02
  kind: switch
  change: "constant-health: the stock service reports healthy without checking its database"
  must_fail: [HD-343]
  named_cause: "pass their readiness probe, and receive requests"
  origin: published product
  steps: [{switch: constant-health}]
- id: HD-S-03
  kind: switch
  change: "page-cache: the gateway caches pages for 300 s"
  must_fail: [HD-121]
  named_cause: "stockLevel is 10 instead of 7"
  origin: published product
  steps: [{switch: page-cache}]
- id: HD-S-04
  kind: switch
  change: "one-after-another: the gateway requests the price only after it has received the stock"
  must_fail: [HD-122]
  named_cause: "the price service was only called when the stock service had answered"
  origin: general
  steps: [{switch: one-after-another}]
- id: HD-S-05
  kind: switch
  change: "any-error-is-a-failure: a service's 4xx response is retried, counted by the circuit breaker and returned as 502"
  must_fail: [HD-123, HD-142, HD-261, HD-284]
  named_cause: "should have been rejected because only 10 pieces are left: inventory_error"
  origin: published design
  steps: [{switch: any-error-is-a-failure}]
- id: HD-S-06
  kind: switch
  change: "invented-goods: the gateway makes up the stock or price if a service fails"
  must_fail: [HD-124, HD-341]
  named_cause: "the page shows values that no service returned"
  origin: published product
  steps: [{switch: invented-goods}]
- id: HD-S-07
  kind: switch
  change: "no-price-part: the price part of a page is null"
  must_fail: [HD-121]
  named_cause: "the page has no price"
  origin: "document (its check for the two parts cannot fail)"
  steps: [{switch: no-price-part}]
- id: HD-S-08
  kind: switch
  change: "simulated-checkout: every order is confirmed, with the current second as its ID, and nothing is reserved"
  must_fail: [HD-141, HD-142, HD-147]
  named_cause: "confirmed sales share"
  origin: published product
  steps: [{switch: simulated-checkout}]
- id: HD-S-09
  kind: switch
  change: "read-then-write: the stock service reads the stock without a lock, waits 20 ms and writes the new level"
  must_fail: [HD-143]
  named_cause: "more pieces sold than were in stock"
  origin: published product
  steps: [{switch: read-then-write}]
- id: HD-S-10
  kind: switch
  change: "release-not-sent: the gateway records that reserved stock was released, but does not release it"
  must_fail: [HD-144]
  named_cause: "never went back into stock after their order had failed"
  origin: published design
  steps: [{switch: release-not-sent}]
- id: HD-S-12
  kind: switch
  change: "key-ignored: the gateway ignores an order's idempotency key"
  must_fail: [HD-146]
  named_cause: "one order that was sent again became 2 orders"
  origin: general
  steps: [{switch: key-ignored}]
- id: HD-S-13
  kind: switch
  change: "bulk-one-by-one: products are checked one by one, and the first problem ends the list"
  must_fail: [HD-161]
  named_cause: "results for 9 products"
  origin: "document (it accepts any number of results above zero)"
  steps: [{switch: bulk-one-by-one}]
- id: HD-S-14
  kind: switch
  change: "acked-first: the worker marks a report as completed before it generates it"
  must_fail: [HD-182, HD-183]
  named_cause: "the report is marked as completed but has no result"
  origin: "document (it ignores a failed report)"
  steps: [{switch: acked-first}]
- id: HD-S-15
  kind: switch
  change: "no-ids-to-pricing: the price service receives neither the request IDs nor the trace context"
  must_fail: [HD-201, HD-204]
  named_cause: "requests are not in the log of the price service"
  origin: published product
  steps: [{switch: no-ids-to-pricing}]
- id: HD-S-16
  kind: switch
  change: "shared-number: the gateway forwards the ID of the most recent request instead of the current one"
  must_fail: [HD-201]
  named_cause: "requests were logged under another request's ID"
  origin: general
  steps: [{switch: shared-number}]
- id: HD-S-17
  kind: switch
  change: "naive-errors: the gateway responds to every failure with 200 and the text of the exception"
  must_fail: [HD-221, HD-301]
  named_cause: "the health check returned 200"
  origin: published design
  steps: [{switch: naive-errors}]
- id: HD-S-19
  kind: switch
  change: "blocking-client: a call to the price service blocks the whole gateway pod"
  must_fail: [HD-241]
  named_cause: "requests that do not need the price service waited for it"
  origin: published product
  steps: [{switch: blocking-client}]
- id: HD-S-21
  kind: live
  change: "ConfigMap hello-dd-settings RETRY_ATTEMPTS=8 for api-gateway"
  must_fail: [HD-261]
  named_cause: "more than 2 calls to the price service"
  origin: general
  steps:
    - patch: {kind: configmap, name: hello-dd-settings, body: {data: {RETRY_ATTEMPTS: "8"}}}
  restart: [Deployment/api-gateway]
- id: HD-S-38
  kind: live
  change: "ConfigMap hello-dd-settings RETRY_ATTEMPTS=1 for api-gateway"
  must_fail: [HD-261]
  named_cause: "less than 2 calls to the price service"
  origin: published design
  steps:
    - patch: {kind: configmap, name: hello-dd-settings, body: {data: {RETRY_ATTEMPTS: "1"}}}
  restart: [Deployment/api-gateway]
- id: HD-S-22
  kind: switch
  change: "reserve-twice: the stock service reserves again when a reservation is repeated"
  must_fail: [HD-146]
  named_cause: "were reserved again for the same order"
  origin: general
  steps: [{switch: reserve-twice}]
- id: HD-S-23
  kind: live
  change: "ConfigMap hello-dd-settings BREAKER_FAILURES=100000 for api-gateway"
  must_fail: [HD-281]
  named_cause: "the price service is still called for requests that must not reach it"
  origin: "document (it does not check whether the circuit breaker opened)"
  steps:
    - patch: {kind: configmap, name: hello-dd-settings, body: {data: {BREAKER_FAILURES: "100000"}}}
  restart: [Deployment/api-gateway]
- id: HD-S-26
  kind: switch
  change: "failure-mode-unguarded: no token is needed to simulate a failure"
  must_fail: [HD-301]
  named_cause: "should have been rejected because only staff may do this"
  origin: "document (it lets anybody simulate a failure)"
  steps: [{switch: failure-mode-unguarded}]
- id: HD-S-27
  kind: switch
  change: "slow-tail: one page in ten waits 700 ms"
  must_fail: [HD-321]
  named_cause: "95 % of the requests took up to"
  origin: general
  steps: [{switch: slow-tail}]
- id: HD-S-28
  kind: switch
  change: "one-in-eight-wrong: one page in eight shows the stock and price of another product"
  must_fail: [HD-321]
  named_cause: "the page was wrong, it did not show"
  origin: "document (its load test checks only the status)"
  steps: [{switch: one-in-eight-wrong}]
- id: HD-S-29
  kind: switch
  change: "confirm-before-commit: an order is confirmed 2 s before it is written"
  must_fail: [HD-361]
  named_cause: "confirmed sales missing after the failure"
  origin: general
  steps: [{switch: confirm-before-commit}]
- id: HD-S-32
  kind: switch
  change: "failures-uncounted: the gateway's metrics leave out requests that failed"
  must_fail: [HD-381]
  named_cause: "responses to the page of an unknown product rose by 0 instead of 10"
  origin: "document (metrics only if implemented)"
  steps: [{switch: failures-uncounted}]
- id: HD-S-33
  kind: switch
  change: "plain-logs: the gateway also writes each request as plain text, with headers and body"
  must_fail: [HD-401]
  named_cause: "is not a JSON object"
  origin: published product
  steps: [{switch: plain-logs}]
# The report is on time and complete, but wrong.
- id: HD-S-34
  kind: switch
  change: "pieces-counted-twice: a report shows twice the actual stock"
  must_fail: [HD-181]
  named_cause: "stockLevel is 20 instead of 10"
  origin: own
  steps: [{switch: pieces-counted-twice}]
# The gateway times out before a slow service responds, so a short delay becomes an outage.
- id: HD-S-37
  kind: live
  change: "ConfigMap hello-dd-settings CALL_TIMEOUT_S=0.4 for api-gateway"
  must_fail: [HD-243]
  named_cause: "requests failed: the response has an unexpected inventory.availableStock"
  origin: own
  steps:
    - patch: {kind: configmap, name: hello-dd-settings, body: {data: {CALL_TIMEOUT_S: "0.4"}}}
  restart: [Deployment/api-gateway]
# The circuit breaker opens as promised, but stays open long after the service has recovered.
- id: HD-S-35
  kind: live
  change: "ConfigMap hello-dd-settings BREAKER_PAUSE_S=600 for api-gateway"
  must_fail: [HD-282]
  named_cause: "the repaired price service was still not called after 8 s"
  origin: own
  steps:
    - patch: {kind: configmap, name: hello-dd-settings, body: {data: {BREAKER_PAUSE_S: "600"}}}
  restart: [Deployment/api-gateway]
# Both pods terminate before the new ones start, which causes several seconds of downtime.
- id: HD-S-36
  kind: live
  change: "Deployment api-gateway replaces all its pods at once (strategy Recreate)"
  must_fail: [HD-363]
  named_cause: "all old pods are terminated before a new one starts"
  origin: own
  steps:
    - patch: {kind: deployment, name: api-gateway, body: {spec: {strategy: {type: Recreate, rollingUpdate: null}}}}

# ------------------------------------------------------------------ what any website promises
- id: WB-S-01
  kind: live
  change: "Service api-gateway: targets a port on which nothing listens"
  must_fail: [WB-101]
  named_cause: "api-gateway routes to port 9, where no process listens"
  origin: general
  profile: support/holdfast_examples/hello_dd/profiles/store-website.yaml
  steps:
    - patch: {kind: service, name: api-gateway, body: {spec: {ports: [{name: http, port: 8000, targetPort: 9}]}}}
- id: WB-S-02
  kind: live
  change: "ConfigMap hello-dd-settings DRAIN_S=0 for api-gateway: pods exit immediately on SIGTERM"
  must_fail: [WB-102, WB-104]
  named_cause: "requests were cut off while a pod terminated"
  on_compose: {must_fail: [WB-102], named_cause: "the line was cut"}   # WB-104 is about a rollout
  origin: general
  profile: support/holdfast_examples/hello_dd/profiles/store-website.yaml
  steps:
    - patch: {kind: configmap, name: hello-dd-settings, body: {data: {DRAIN_S: "0"}}}
  restart: [Deployment/api-gateway]
- id: WB-S-03
  kind: live
  change: "Deployment api-gateway without a readiness probe"
  must_fail: [WB-104, WB-105]
  named_cause: "pods receive requests although they do not answer"
  origin: general
  profile: support/holdfast_examples/hello_dd/profiles/store-website.yaml
  steps:
    - patch:
        kind: deployment
        name: api-gateway
        type: json
        body:
          - {op: remove, path: /spec/template/spec/containers/0/readinessProbe}
          - {op: remove, path: /spec/template/spec/containers/0/startupProbe}
  restart: [Deployment/api-gateway]
- id: WB-S-04
  kind: live
  change: "Deployment api-gateway: all pods on one node"
  must_fail: [WB-106]
  named_cause: "every pod was on the lost node"
  origin: general
  profile: support/holdfast_examples/hello_dd/profiles/store-website.yaml
  steps:
    - patch:
        kind: deployment
        name: api-gateway
        body:
          spec:
            strategy: {type: Recreate, rollingUpdate: null}   # so that the old pods do not affect the placement
            template:
              spec:
                topologySpreadConstraints: null
                affinity:
                  nodeAffinity:   # avoid the control-plane node, which no fault hits
                    requiredDuringSchedulingIgnoredDuringExecution:
                      nodeSelectorTerms:
                        - matchExpressions: [{key: node-role.kubernetes.io/control-plane, operator: DoesNotExist}]
                  podAffinity:
                    requiredDuringSchedulingIgnoredDuringExecution:
                      - topologyKey: kubernetes.io/hostname
                        labelSelector: {matchLabels: {app.kubernetes.io/name: api-gateway}}
  restart: [Deployment/api-gateway]
- id: WB-S-05
  kind: switch
  change: "one-in-fifty-lost: the stock service confirms one of fifty new products and does not store it"
  must_fail: [WB-107]
  named_cause: "acknowledged writes are missing"
  origin: general
  profile: support/holdfast_examples/hello_dd/profiles/stock-website.yaml
  steps: [{switch: one-in-fifty-lost}]
- id: WB-S-06
  kind: live
  change: "api-gateway without a PodDisruptionBudget"
  must_fail: [WB-108]
  named_cause: "two pods were evicted at once"
  origin: general
  profile: support/holdfast_examples/hello_dd/profiles/store-website.yaml
  steps: [{delete: {kind: poddisruptionbudget, name: api-gateway}}]
- id: WB-S-08
  kind: live
  change: "Deployment api-gateway with a single replica"
  must_fail: [WB-102, WB-103]
  named_cause: "there is only one replica"
  origin: general
  profile: support/holdfast_examples/hello_dd/profiles/store-website-alone.yaml
  steps:
    - patch: {kind: deployment, name: api-gateway, body: {spec: {replicas: 1}}}
