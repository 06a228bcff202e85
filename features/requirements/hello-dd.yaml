# The promises of hello-dd. The sabotages that must break them are in
# support/holdfast_examples/hello_dd/sabotages.
# A "call" is a request from one service to another. Calls are counted between the services, never taken from what the
# gateway reports. "Reserved" stock is set aside for an order.
#
# Keys:
#   source    the section of the product owner's document; `beyond` = not in it, but users would expect it
#   evidence  the independent observations that prove the promise
#   limit     the business limit
#   limit_in_words  optional: the limit in plain sentences, for the manual. `limit` never changes its words, because
#             results.json exports it. Change both together.
#   refusal   the negative case: what must be rejected or must not count as a pass; if the promise is itself about
#             rejecting something, what must still work
#   harm      none | disruptive (runs alone, and is reverted) | destructive (data is lost if the promise is broken)
#   judged_by if a scenario tests several promises: phrases from Then steps that check only the promises that list them.
#             Any other step checks them all.

requirements:

# ------------------------------------------------------------------ Readiness
- id: HD-101
  capability: Readiness
  title: Every service of the store is ready within one minute of starting.
  source: "document, section 1"
  priority: P0
  evidence: >-
    all desired pods of the current version are ready and are endpoints of their Service; the health endpoints on ports
    8000, 8001 and 8002 return the service's name; the time from start to ready comes from the cluster's timestamps
  limit: 60 s
  limit_in_words: Every component is running within 60 s after the installation.
  refusal: a missing service is reported by name, and nothing else in the store is checked
  harm: none
- id: HD-301
  capability: Readiness
  title: A single health check shows which services work, and only staff can use it to simulate failures.
  source: "document, section 3 (cascade, failure modes inventory and timeout)"
  priority: P1
  evidence: >-
    the check returns 200 and lists both services when they are healthy, 503 naming only the stopped service when one is
    down, and 200 after it recovers; a simulated error or timeout shows the stock service as failed or timed out
  limit: 2 s for each answer
  limit_in_words: Each response takes at most 2 s.
  refusal: without the right token a simulation is rejected, by the stock service as well, and no service is called
  harm: disruptive

# ------------------------------------------------------------------ Product pages
- id: HD-121
  capability: Product pages
  title: A product page shows the current stock and price of exactly the product that the customer opened.
  source: "document, section 2, pattern 1"
  priority: P0
  evidence: >-
    the stock and the price both carry the product's id, and match the two services' responses and the database; after
    both change, the next page from every gateway pod shows the new values
  limit: the next page
  limit_in_words: The first page after a change shows the new values.
  refusal: a stock or price that is missing, empty or for another product fails the check
  harm: none
- id: HD-122
  capability: Product pages
  title: Stock and price are requested at the same time, so the customer waits only for the slower one.
  source: "document, section 2, pattern 1 (parallel calls)"
  priority: P1
  evidence: the page's latency is measured with both calls delayed by 400 ms; the two calls overlap
  limit: the slower call and 250 ms
  limit_in_words: The page takes at most 250 ms longer than the slower of the two calls.
  refusal: none
  harm: disruptive
- id: HD-123
  capability: Product pages
  title: A customer who asks for an unknown product is told that it does not exist.
  source: "document, section 3 (error propagation)"
  priority: P0
  evidence: >-
    404 that names the product; the stock service was called once; the database has no such product, and the
    next page of a known one is complete
  limit: none
  refusal: the response is neither a made-up product nor a server error
  judged_by: [there is no such product]
  harm: none
- id: HD-124
  capability: Product pages
  title: When the stock or the price is unavailable, the page says so, still shows the other, and never makes up a value.
  source: "beyond (section 5 of the document opens such a page and expects nothing)"
  priority: P0
  evidence: the missing field has a reason and no value; the other field matches its service's response
  limit: 2 s
  limit_in_words: Each response takes at most 2 s.
  refusal: if both are unavailable, the page returns an error
  harm: disruptive
- id: HD-161
  capability: Product pages
  title: A customer can check up to 100 products at once and gets the right stock and price for each.
  source: "document, section 2, pattern 3"
  priority: P0
  evidence: >-
    one result for each of eight products, equal to the database; an unknown one is marked and does not affect the
    others; one call to each service, for 8 products as for 100; with the price service failing every stock level is
    still returned
  limit: 100 products, one call to each service
  limit_in_words: A check of 100 products makes one call to each service.
  refusal: an empty list and a list of 101 products
  harm: disruptive

# ------------------------------------------------------------------ Orders
- id: HD-141
  capability: Orders
  title: An order is confirmed with a unique number and the right total, and exactly the ordered items are reserved.
  source: "document, section 2, pattern 2 (201, orderId, total; sequential calls)"
  priority: P0
  evidence: >-
    the total equals quantity times price in the database; orders, reservations and stock there agree with the receipt;
    the order read by its number equals the receipt; fifty orders at once get fifty numbers; every product is reserved
    before any price is requested
  limit: none
  refusal: none
  harm: none
- id: HD-142
  capability: Orders
  title: An order for more than is in stock is refused, and the customer is told how many are left.
  source: "document, section 2, pattern 2 (9999 pieces: 400 and an error)"
  priority: P0
  evidence: >-
    400 with the product, the requested quantity and the available quantity; the stock of every product in the basket is
    unchanged, and no order is confirmed
  limit: none
  refusal: an order for one item more than the stock is rejected; an order that takes exactly the last item is confirmed
  harm: none
- id: HD-143
  capability: Orders
  title: When twenty customers order the last five items at the same moment, exactly five orders are confirmed.
  source: beyond
  priority: P0
  evidence: receipts, orders and reservations counted; no item is left
  limit: exactly 5 of 20
  limit_in_words: Of 20 simultaneous orders for 5 pieces, exactly 5 are confirmed.
  refusal: the other fifteen are rejected because nothing is left, and for no other reason
  harm: none
- id: HD-144
  capability: Orders
  title: If an order fails halfway, all its reserved items go back into stock, even if that takes several attempts.
  source: "document, section 2, pattern 2 (rollback)"
  priority: P0
  evidence: >-
    the price service fails after the reservation; by the time the customer gets the error, the stock is restored and
    nothing is confirmed; if releasing the reservation fails too, the stock is restored soon after the stock service
    recovers
  limit: before the customer is told; if that fails, 10 s after the stock service answers again
  limit_in_words: >-
    The stock is restored before the customer gets the error. If restoring it fails too, it is restored within 10 s
    after the stock service recovers.
  refusal: the order never appears as confirmed
  harm: disruptive
- id: HD-146
  capability: Orders
  title: An order is processed only once, even if the customer or a service sends it twice.
  source: beyond
  priority: P0
  evidence: >-
    an order that is sent twice, sequentially or concurrently, produces one receipt, one order and one reservation; a
    reservation whose response was lost is retried and takes effect once
  limit: none
  refusal: the same idempotency key with a different basket is rejected; two orders without a key count as two orders
  harm: disruptive
- id: HD-147
  capability: Orders
  title: An invalid order is rejected before anything is reserved, and the customer is told what is wrong.
  source: "document, key verification point 5"
  priority: P1
  evidence: >-
    no products, no customer, zero, negative or non-numeric quantities, a product twice, an unknown product, no order at
    all; each message names the field or the product; no stock was reserved for any of them
  limit: none
  refusal: the promise is itself a negative case
  harm: none

# ------------------------------------------------------------------ Stock reports
- id: HD-181
  capability: Stock reports
  title: A stock report that a manager requests is finished within one minute and has the right numbers.
  source: "document, section 2, pattern 4 (202, jobId, 30 polls every 2 s)"
  priority: P0
  evidence: >-
    the request returns 202 with a job id; the status only moves forward, from pending to running to completed; the
    report's row for a test product matches the database
  limit: accepted within 1 s, finished within 60 s
  limit_in_words: The order for a report is accepted within 1 s. The report is finished within 60 s.
  refusal: an unknown job id, an end date before the start date, an unknown kind of report
  harm: none
- id: HD-182
  capability: Stock reports
  title: A stock report that cannot be generated is marked as failed within one minute, with the reason.
  source: "document, section 2, pattern 4 (failed, timed out)"
  priority: P1
  evidence: >-
    with the stock service failing the status ends as failed and names this service; a later report is completed
  limit: 60 s
  limit_in_words: The report is marked as failed within 60 s.
  refusal: a completed report without a result
  harm: disruptive
- id: HD-183
  capability: Stock reports
  title: A stock report is finished exactly once, even if its worker crashes.
  source: beyond
  priority: P1
  evidence: >-
    the worker is killed while the report is running; a second attempt completes it, and there is one result
  limit: 60 s
  limit_in_words: The report is finished within 60 s.
  refusal: none
  harm: disruptive

# ------------------------------------------------------------------ Tracing
- id: HD-201
  capability: Tracing
  title: Every request has a unique ID, which support staff can use to follow it through all services.
  source: "document, section 3 (X-Correlation-Id); section 6 (X-Request-Id in all logs)"
  priority: P0
  evidence: >-
    the correlation id and the request id are returned in every response, including errors, and appear in the logs of
    exactly the services involved; checked for a page, an order, and a report with its worker; requests without ids get
    new ones; sixty concurrent customers each keep their own ids
  limit: found within 10 s
  limit_in_words: The request ID is in the logs within 10 s.
  refusal: an id that is too long or could forge a log line is replaced, and appears in no log
  harm: none
- id: HD-204
  capability: Tracing
  title: A trace shows every step of a request through the services, and how long each step took.
  source: "document, introduction and section 3"
  priority: P1
  evidence: >-
    the trace of a page, read from the trace store, is one tree of the gateway, its two calls and the two services; each
    span lies within its parent's time, and the logs carry the same trace id
  limit: complete within 10 s
  limit_in_words: The trace is complete within 10 s.
  refusal: a missing trace is inconclusive, never a pass
  harm: none

# ------------------------------------------------------------------ Errors and delays
- id: HD-221
  capability: Errors and delays
  title: When a service fails, the customer gets a clear error message without technical details, never a false success.
  source: "document, section 3 (error propagation); key verification points 2 and 5"
  priority: P0
  evidence: >-
    a server error, malformed response or dropped connection gives 502, an unreachable service 503, and a timeout 504;
    every error has a code, a message and the request's ids, but no address, class name or source code; such a request
    confirms no order and completes no report
  limit: none
  refusal: when a service rejects a request, the gateway passes that on as a rejection
  harm: disruptive
- id: HD-241
  capability: Errors and delays
  title: When a service hangs, pages take at most two seconds, orders at most five, and everything else stays fast.
  source: "document, section 3 (timeout); key verification point 6"
  priority: P0
  evidence: >-
    latency of pages and orders while either service blocks every call; the page marks the missing field; order look-ups
    on every gateway pod while thirty pages wait; nothing stays reserved for an order that was abandoned, even if its
    reservation arrives late
  limit: page 2 s, order 5 s, 95 % of look-ups 300 ms
  limit_in_words: A page takes at most 2 s, and an order 5 s. Looking up an order has a p95 latency of at most 300 ms.
  refusal: none
  harm: disruptive
- id: HD-243
  capability: Errors and delays
  title: A network delay of half a second makes pages half a second slower and breaks nothing.
  source: "document, section 5 (delay of 500 ms added and removed)"
  priority: P1
  evidence: median latency before, during and after the delay; all pages are complete and correct
  limit: 450 to 750 ms slower, and as fast as before afterwards
  limit_in_words: A delay of 500 ms slows pages by 450 to 750 ms. Afterwards they are as fast as before.
  refusal: if holdfast's own control call is not delayed, the result is inconclusive
  harm: disruptive
- id: HD-261
  capability: Errors and delays
  title: A failed call between services is retried only once, and customers do not notice a single failure.
  source: "document, section 7 (retry behavior); key verification point 6"
  priority: P1
  evidence: >-
    one call fails (bad gateway, unavailable, dropped connection), and the page is complete after exactly two calls;
    while every call fails, never more than two calls for a page
  limit: 2 calls for each request and service
  limit_in_words: Each request causes at most 2 calls to each service.
  refusal: calls that fail with an unknown product, insufficient stock or a timeout are never retried
  harm: disruptive

# ------------------------------------------------------------------ Circuit breaker
- id: HD-281
  capability: Circuit breaker
  title: After five failures in a row, the store stops calling a broken service and responds immediately without it.
  source: "document, section 3 (ten failing health checks at once); key verification point 7"
  priority: P0
  evidence: >-
    each gateway pod makes five failing calls in sequence; twenty more pages cause no call and mark the missing field;
    ten concurrent health checks with a simulated failure also open the circuit breaker; every gateway pod's metrics
    show it as open
  limit: 5 failures; 200 ms for a page while open
  limit_in_words: The circuit breaker opens after 5 failed calls. While it is open, a page takes at most 200 ms.
  refusal: four failures and then a success leave the circuit breaker closed
  harm: disruptive
- id: HD-282
  capability: Circuit breaker
  title: When a failed service recovers, the store starts using it again by itself, without a restart.
  source: beyond
  priority: P0
  evidence: >-
    at ten pages a second, the time from recovery until every gateway pod reports a closed circuit breaker; all pages
    are complete again; no call is made during the cool-down, and a failed trial call restarts it
  limit: 8 s (the pause of 3 s and 5 s)
  limit_in_words: Customers can buy within 8 s after the fault ends. That includes the circuit breaker's pause of 3 s.
  refusal: none
  harm: disruptive
- id: HD-284
  capability: Circuit breaker
  title: Unknown products, rejected orders and failures of other services never make the store stop calling a healthy service.
  source: beyond
  priority: P1
  evidence: >-
    after twenty unknown products and twenty orders above the stock the next page is complete; while the stock service's
    circuit breaker is open, every page still has its price
  limit: none
  refusal: none
  harm: disruptive

# ------------------------------------------------------------------ Rush hour
- id: HD-321
  capability: Rush hour
  title: With 100 customers at once, 95 % of pages take less than half a second and fewer than 10 % fail.
  source: "document, section 4"
  priority: P1
  evidence: >-
    the document's load stages plus half a minute at the peak, with latency measured from each request's scheduled
    start; P95 is checked for the whole run and for the peak; a page with a wrong stock or price counts as failed; the
    report also gives the average, P95, P99, error rate, throughput and the share of pages below 500 ms; afterwards
    there is no restart, no open circuit breaker, and the same number of database connections as before
  limit: P95 below 500 ms, errors below 10 %, 100 customers with two pages a second each
  limit_in_words: >-
    With 100 customers who each open two pages a second, the p95 latency is at most 500 ms, and at most 10 % of requests
    fail.
  refusal: if the planned load was not generated, the result is inconclusive, never a pass
  harm: disruptive

# ------------------------------------------------------------------ Outages
- id: HD-341
  capability: Outages
  title: The store stays online while the stock or price service is down, and uses the service again when it is back.
  source: "document, section 5 (inventory stopped, page opened, inventory started); key verification point 2"
  priority: P0
  evidence: >-
    each service is stopped alone, then both; order look-ups keep working, pages mark what is missing, orders are
    rejected; with both stopped pages are rejected, and no response contains a stock or price; pages are complete again
    after recovery, and nothing else was restarted
  limit: 2 s for each answer; complete 30 s after the return
  limit_in_words: Each response takes at most 2 s. The store works fully within 30 s after the service is back.
  refusal: no page shows a value from a stopped service
  judged_by: [served again]
  harm: disruptive
- id: HD-343
  capability: Outages
  title: No confirmed order is lost when the database stops or crashes, and the store recovers by itself within 60 seconds.
  source: "beyond; document, section 1 (the health pages must tell the truth)"
  priority: P1
  evidence: >-
    every confirmed order is found once, by its number and in the database; stock and prices are unchanged; meanwhile
    orders and reports are rejected, and the stock and price services report themselves as unhealthy and get no calls;
    no service was restarted
  limit: 0 lost; unhealthy within 10 s; first confirmed order 60 s after the database's return or crash
  limit_in_words: >-
    No confirmed order is lost. The services are taken out of service within 10 s. Orders succeed within 60 s after the
    database crashes, or after a stopped database is back.
  refusal: too few orders before or after the fault make the result inconclusive
  harm: destructive

# ------------------------------------------------------------------ Crashes and releases
- id: HD-361
  capability: Crashes and releases
  title: When one pod of a service crashes, customers can order again within five seconds, and no confirmed order is lost.
  source: beyond
  priority: P0
  evidence: >-
    ten orders a second while a gateway pod, then a stock service pod, is killed; downtime is measured as a lower and an
    upper bound; confirmed orders are compared with the database at the first success and after full recovery; 20 s
    later the reserved items match the confirmed orders
  limit: 5 s; 0 lost, 0 doubled; the instance is replaced within 60 s
  limit_in_words: >-
    Customers can buy again within 5 s. No confirmed order is lost or duplicated. The pod is replaced within 60 s.
  refusal: too few orders before, during or after the fault make the result inconclusive
  harm: disruptive
- id: HD-363
  capability: Crashes and releases
  title: A new version is rolled out without a failed request, and a broken version never replaces a working one.
  source: "beyond; worded like WB-104"
  priority: P1
  evidence: >-
    customers open pages during a rollout of the gateway's next version, and of one that cannot start and is rolled back
  limit: 0 failed
  limit_in_words: No request fails.
  refusal: the broken version gets no request
  harm: disruptive

# ------------------------------------------------------------------ Monitoring
- id: HD-381
  capability: Monitoring
  title: Metrics count every request, error and order exactly and show how long requests took.
  source: "document, section 6 (metrics on ports 8000, 8001 and 8002); key verification point 9"
  priority: P1
  evidence: >-
    after a known number of pages, unknown products, rejected and confirmed orders and injected faults, each metric has
    increased by exactly that number; 200 unknown products add no new time series
  limit: no difference
  limit_in_words: The counters rise by exactly the number of requests.
  refusal: a missing metric is never read as zero
  harm: disruptive
- id: HD-401
  capability: Monitoring
  title: Logs show every problem in a searchable form and never contain customer data or passwords.
  source: "document, section 6 (structured logs; error, warn, correlation); section 4 (logs during the load); key verification point 8"
  priority: P1
  evidence: >-
    every log line of every service has the required format; a failed order is logged as an error, and a rejected order or
    opened circuit breaker as a warning; all lines are searched for a recognisable customer, idempotency key and token,
    for all passwords, and for a marker that must be found
  limit: 0 lines of another form, 0 findings
  limit_in_words: Every log line has the required format, and none contains a secret or customer data.
  refusal: a successful page logs no error
  harm: none

# =====================================================================================================
# Maps each item of the product owner's document, in its wording, to the promises that cover it. An item is a list of
# ids, or {ids, how} if it is tested differently than the document describes; the report shows `how` with the verdict.
document:
  scripts:
    wait-for-services.sh: {ids: [HD-101], fallback_tag: hello-dd.readiness}
    test_product_query.sh: {ids: [HD-121, HD-122, HD-123, HD-124, HD-221], fallback_tag: hello-dd.product-query}
    test_checkout_flow.py: {ids: [HD-141, HD-142, HD-143, HD-144, HD-146, HD-147], fallback_tag: hello-dd.checkout-flow}
    test_bulk_operations.sh: {ids: [HD-161], fallback_tag: hello-dd.bulk-operations}
    test_async_processing.py: {ids: [HD-181, HD-182, HD-183], fallback_tag: hello-dd.async-processing}
    test_correlation_tracking.py: {ids: [HD-201], fallback_tag: hello-dd.correlation-tracking}
    load-test.js: {ids: [HD-321], fallback_tag: hello-dd.load}
    # The document gives these as commands, without a file name.
    error and circuit breaker checks: {ids: [HD-123, HD-241, HD-281, HD-301], fallback_tag: hello-dd.errors}
    chaos checks: {includes: 5 chaos, fallback_tag: hello-dd.chaos}
    observability checks: {includes: 6 observability, fallback_tag: hello-dd.observability}
  1 set-up:
    services started, wait-for-services.sh: [HD-101]
    "health on ports 8000, 8001 and 8002": [HD-101, HD-343]
  2 request flow patterns:
    "test_product_query.sh: status 200": [HD-121]
    "test_product_query.sh: inventory and pricing data present": [HD-121]
    "test_product_query.sh: parallel calls": [HD-122]
    "test_product_query.sh: a failed query is shown with status and body": [HD-123, HD-221]
    "test_checkout_flow.py: 201, orderId and total": [HD-141]
    "test_checkout_flow.py: sequential calls": [HD-141]
    "test_checkout_flow.py: rollback": [HD-144]
    "test_checkout_flow.py: 9999 pieces, 400 and an error": [HD-142]
    "test_bulk_operations.sh: eight products, results": [HD-161]
    "test_bulk_operations.sh: batch processing and aggregation": [HD-161]
    "test_async_processing.py: 202 and jobId": [HD-181]
    "test_async_processing.py: completed with a result after 30 polls every 2 s at most": [HD-181]
    "test_async_processing.py: failed with an error": [HD-182]
    "test_async_processing.py: timed out": [HD-181, HD-182]
  3 distributed tracing:
    "test_correlation_tracking.py: the correlation id comes back": [HD-201]
    "test_correlation_tracking.py: the correlation id stands in the services' logs": [HD-201]
    product that does not exist: [HD-123]
    cascade with failure_mode=timeout: {ids: [HD-301, HD-241], how: a service is really made to hang}
    ten cascades at once with failure_mode=inventory open the circuit breaker: [HD-281, HD-301]
  4 load and performance:
    "load-test.js: 30 s to 10 users, 60 s to 100, 30 s to 0; two products a visit": {ids: [HD-321], how: "vegeta in place of k6, which ramps up for 90 s and holds the peak for 30 s"}
    95 % of requests below 500 ms: [HD-321]
    errors below 10 %: [HD-321]
    each response 200 and below 500 ms: {ids: [HD-321], how: the share of such responses is printed}
    logs followed during the load: [HD-401]
  5 chaos:
    inventory service stopped, page opened, service started: [HD-341]
    network delay of 500 ms added and removed: {ids: [HD-243], how: "by nftables or the fault proxy, in place of tc"}
  6 observability:
    "metrics on ports 8000, 8001 and 8002": [HD-381]
    structured logs with error, warn and correlation: [HD-401]
    X-Request-Id found in all logs: [HD-201]
  7 report, summary:
    total, passed, failed, skipped: [HF-01]
    task_work/test_report.md: {ids: [HF-01, HF-02], how: a page of the run's report}
  7 report, request flow patterns:
    Simple Product Query: [HD-121, HD-122, HD-123, HD-124]
    Order Checkout Flow: [HD-141, HD-142, HD-143, HD-144, HD-146, HD-147]
    Bulk Operations: [HD-161]
    Async Processing: [HD-181, HD-182, HD-183]
    Circuit Breaker: [HD-281, HD-282, HD-284]
  7 report, distributed tracing:
    Correlation ID propagation: [HD-201, HD-204]
    Error propagation: [HD-123, HD-221]
    Timeout handling: [HD-241, HD-243]
    Retry behavior: [HD-261]
  7 report, performance results:
    average, P95 and P99 latency, error rate, throughput: [HD-321, HF-03]
  7 report, issues and recommendations:
    issues with their resolution: [HF-03, HF-04]
    recommendations for performance, resilience and observability: [HF-03]
  key verification points:
    all request patterns work: [HD-121, HD-141, HD-161, HD-181, HD-281]
    services handle failures gracefully: [HD-124, HD-221, HD-341, HD-343, HD-361]
    correlation ids propagate: [HD-201, HD-204]
    performance meets requirements: [HD-321]
    error messages are informative: [HD-123, HD-142, HD-147, HD-221]
    timeouts and retries work: [HD-241, HD-261]
    circuit breakers activate: [HD-281, HD-282]
    logs are structured and correlated: [HD-201, HD-401]
    metrics are exposed correctly: [HD-381]
  next steps:
    go on only if all tests pass: [HF-01]
    failed tests run again, report updated: [HF-07, HF-08]
