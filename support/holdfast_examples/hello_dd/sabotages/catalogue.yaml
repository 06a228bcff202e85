# Every deliberate breakage of the store, one change each. Taken back by delivering the store anew.
#   kind     fresh: removed and delivered with what lies in the folder of its id | live: applied to the running store
#            | switch: a word in SABOTAGE of hello-dd-settings, all four programs restarted
#   steps    what is done, in order
#   restart  workloads that read the changed setting only at start
#   origin   where it comes from; "own" = devised here, for promises that no listed sabotage concerns
#   profile  by which it is proved, where it breaks what is promised of any website (features/web)
- id: HD-S-01
  kind: fresh
  change: "Deployment pricing-service: its ready page is looked for at /nowhere"
  must_fail: [HD-101]
  named_cause: "Readiness probe failed: HTTP probe failed with statuscode: 404"
  origin: "document (its waiting script does not exist)"
- id: HD-S-02
  kind: switch
  change: "constant-health: the stock service calls itself healthy without asking its database"
  must_fail: [HD-343]
  named_cause: "pass their readiness probe, and receive requests"
  origin: published product
  steps: [{switch: constant-health}]
- id: HD-S-03
  kind: switch
  change: "page-cache: the gateway keeps pages for 300 s"
  must_fail: [HD-121]
  named_cause: "stockLevel is 10 instead of 7"
  origin: published product
  steps: [{switch: page-cache}]
- id: HD-S-04
  kind: switch
  change: "one-after-another: the gateway asks for the price when it has the stock"
  must_fail: [HD-122]
  named_cause: "the price service was only called when the stock service had answered"
  origin: general
  steps: [{switch: one-after-another}]
- id: HD-S-05
  kind: switch
  change: "any-error-is-a-failure: a service's refusal is repeated, counted by the breaker and answered with 502"
  must_fail: [HD-123, HD-142, HD-261, HD-284]
  named_cause: "which is no refusal because only 10 pieces are left: inventory_error"
  origin: published design
  steps: [{switch: any-error-is-a-failure}]
- id: HD-S-06
  kind: switch
  change: "invented-goods: the gateway fills a missing part with made-up figures"
  must_fail: [HD-124, HD-341]
  named_cause: "the page shows a figure that no service gave"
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
  change: "simulated-checkout: every order is confirmed, numbered by the clock's second, and nothing is reserved"
  must_fail: [HD-141, HD-142, HD-147]
  named_cause: "confirmed sales share"
  origin: published product
  steps: [{switch: simulated-checkout}]
- id: HD-S-09
  kind: switch
  change: "read-then-write: the stock service reads the stock, waits 20 ms and writes the new number"
  must_fail: [HD-143]
  named_cause: "more pieces sold than were in stock"
  origin: published product
  steps: [{switch: read-then-write}]
- id: HD-S-10
  kind: switch
  change: "release-not-sent: the gateway notes that pieces were given back and does not give them back"
  must_fail: [HD-144]
  named_cause: "never went back into stock after their order had failed"
  origin: published design
  steps: [{switch: release-not-sent}]
- id: HD-S-12
  kind: switch
  change: "key-ignored: the gateway does not look at the key of an order"
  must_fail: [HD-146]
  named_cause: "one order that was sent again became 2 orders"
  origin: general
  steps: [{switch: key-ignored}]
- id: HD-S-13
  kind: switch
  change: "bulk-one-by-one: products are checked one by one, and the first problem ends the list"
  must_fail: [HD-161]
  named_cause: "results for 9 products"
  origin: "document (any number of results above zero is enough there)"
  steps: [{switch: bulk-one-by-one}]
- id: HD-S-14
  kind: switch
  change: "acked-first: the worker marks a report as completed before it makes it"
  must_fail: [HD-182, HD-183]
  named_cause: "a report was called completed and has no result"
  origin: "document (a failed report ends silently there)"
  steps: [{switch: acked-first}]
- id: HD-S-15
  kind: switch
  change: "no-ids-to-pricing: the price service is told neither the numbers nor the trace of a request"
  must_fail: [HD-201, HD-204]
  named_cause: "requests are not in the log of the price service"
  origin: published product
  steps: [{switch: no-ids-to-pricing}]
- id: HD-S-16
  kind: switch
  change: "shared-number: the gateway passes on the number of whoever came last"
  must_fail: [HD-201]
  named_cause: "requests were logged under another request's ID"
  origin: general
  steps: [{switch: shared-number}]
- id: HD-S-17
  kind: switch
  change: "naive-errors: the gateway answers every failure with 200 and the text of the exception"
  must_fail: [HD-221, HD-301]
  named_cause: "the health check was answered 200"
  origin: published design
  steps: [{switch: naive-errors}]
- id: HD-S-19
  kind: switch
  change: "blocking-client: a call to the price service holds up the whole gateway instance"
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
  named_cause: "more than 0 calls to the price service"
  origin: "document (nothing there shows whether the breaker opened)"
  steps:
    - patch: {kind: configmap, name: hello-dd-settings, body: {data: {BREAKER_FAILURES: "100000"}}}
  restart: [Deployment/api-gateway]
- id: HD-S-26
  kind: switch
  change: "failure-mode-unguarded: no token is needed to simulate a failure"
  must_fail: [HD-301]
  named_cause: "which is no refusal because only staff may do this"
  origin: "document (anybody can, there)"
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
  change: "one-in-eight-wrong: one page in eight shows the figures of another product"
  must_fail: [HD-321]
  named_cause: "the page was wrong, it did not show"
  origin: "document (the status is the only check of the load there)"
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
  change: "failures-uncounted: the gateway's metrics leave out what ended in an error"
  must_fail: [HD-381]
  named_cause: "answers to the page of an unknown product rose by 0 instead of 10"
  origin: "document (metrics only if implemented)"
  steps: [{switch: failures-uncounted}]
- id: HD-S-33
  kind: switch
  change: "plain-logs: the gateway also writes each request as plain text, with headers and body"
  must_fail: [HD-401]
  named_cause: "is no JSON object"
  origin: published product
  steps: [{switch: plain-logs}]
# The report is there in time, complete and wrong.
- id: HD-S-34
  kind: switch
  change: "pieces-counted-twice: a report says twice the stock"
  must_fail: [HD-181]
  named_cause: "stockLevel is 20 instead of 10"
  origin: own
  steps: [{switch: pieces-counted-twice}]
# The gateway gives up before a slow service has answered, so a short delay becomes an outage.
- id: HD-S-37
  kind: live
  change: "ConfigMap hello-dd-settings CALL_TIMEOUT_S=0.4 for api-gateway"
  must_fail: [HD-243]
  named_cause: "customers got nothing"
  origin: own
  steps:
    - patch: {kind: configmap, name: hello-dd-settings, body: {data: {CALL_TIMEOUT_S: "0.4"}}}
  restart: [Deployment/api-gateway]
# The service is cut off as promised, and long after its repair it still is.
- id: HD-S-35
  kind: live
  change: "ConfigMap hello-dd-settings BREAKER_PAUSE_S=600 for api-gateway"
  must_fail: [HD-282]
  named_cause: "the repaired price service was still not called after 8 s"
  origin: own
  steps:
    - patch: {kind: configmap, name: hello-dd-settings, body: {data: {BREAKER_PAUSE_S: "600"}}}
  restart: [Deployment/api-gateway]
# Both instances end before the new ones begin: some seconds in which nobody answers.
- id: HD-S-36
  kind: live
  change: "Deployment api-gateway is renewed all at once (strategy Recreate)"
  must_fail: [HD-363]
  named_cause: "all old pods are terminated before a new one starts"
  origin: own
  steps:
    - patch: {kind: deployment, name: api-gateway, body: {spec: {strategy: {type: Recreate, rollingUpdate: null}}}}

# ------------------------------------------------------------------ what any website promises
- id: WB-S-01
  kind: live
  change: "Service api-gateway: leads to a port where nobody listens"
  must_fail: [WB-101]
  named_cause: "api-gateway leads to port 9, where no process listens"
  origin: general
  profile: support/holdfast_examples/hello_dd/profiles/store-website.yaml
  steps:
    - patch: {kind: service, name: api-gateway, body: {spec: {ports: [{name: http, port: 8000, targetPort: 9}]}}}
- id: WB-S-02
  kind: live
  change: "ConfigMap hello-dd-settings DRAIN_S=0 for api-gateway: instances end at once when asked to"
  must_fail: [WB-102, WB-104]
  named_cause: "requests were cut off while a pod terminated"
  origin: general
  profile: support/holdfast_examples/hello_dd/profiles/store-website.yaml
  steps:
    - patch: {kind: configmap, name: hello-dd-settings, body: {data: {DRAIN_S: "0"}}}
  restart: [Deployment/api-gateway]
- id: WB-S-03
  kind: live
  change: "Deployment api-gateway without a readiness check"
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
  change: "Deployment api-gateway: all instances on one machine"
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
            strategy: {type: Recreate, rollingUpdate: null}   # the first of the new ones finds no old one to join
            template:
              spec:
                topologySpreadConstraints: null
                affinity:
                  nodeAffinity:   # not on the machine that no fault hits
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
  change: "api-gateway without a disruption budget"
  must_fail: [WB-108]
  named_cause: "two pods were evicted at once"
  origin: general
  profile: support/holdfast_examples/hello_dd/profiles/store-website.yaml
  steps: [{delete: {kind: poddisruptionbudget, name: api-gateway}}]
- id: WB-S-08
  kind: live
  change: "Deployment api-gateway with a single instance"
  must_fail: [WB-102, WB-103]
  named_cause: "there is only one replica"
  origin: general
  profile: support/holdfast_examples/hello_dd/profiles/store-website-alone.yaml
  steps:
    - patch: {kind: deployment, name: api-gateway, body: {spec: {replicas: 1}}}
