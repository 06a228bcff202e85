# hello-dd: catalogue of promises. What breaks them on purpose stands beside the system: support/holdfast_examples/hello_dd/sabotages.
# Words used here
#   source    section of the owner's document; `beyond` = added because users would miss it
#   evidence  what independent observation proves the promise
#   limit     business limit; where it follows from a setting of the system, contract.md section 9 has the formula
#   refusal   the negative twin that must be refused
#   harm      none | disruptive (undone afterwards, runs alone) | destructive (data is lost if the promise is broken)
# "instance" = one of several running copies of a program, "reserved" = set aside for an order, "call" = one service asks
# another; calls are counted between the services, never by the gateway's own word.

requirements:

# ------------------------------------------------------------------ Readiness
- id: HD-101
  capability: Readiness
  title: Every service of the store is ready within one minute after its start.
  source: "document, section 1"
  priority: P0
  evidence: >-
    all wanted instances of the current version are ready and stand behind their address; the health pages on
    ports 8000, 8001 and 8002 answer with the service's own name; time from start to ready, as the cluster
    recorded it
  limit: 60 s
  refusal: a missing service is named, and nothing else of the store is judged
  harm: none
- id: HD-301
  capability: Readiness
  title: A single health check shows which services work; only staff can use it to simulate failures.
  source: "document, section 3 (cascade, failure modes inventory and timeout)"
  priority: P1
  evidence: >-
    all well, 200 with both services; one stopped, 503 that names exactly this one; 200 again after its return;
    a simulated error and a simulated time-out show the stock service as failed or as timed out
  limit: 2 s for each answer
  refusal: without the right token a simulation is refused, by the stock service as well, and calls nobody
  harm: disruptive

# ------------------------------------------------------------------ Product pages
- id: HD-121
  capability: Product pages
  title: A product page shows the current stock and price of exactly the product that the customer opened.
  source: "document, section 2, pattern 1"
  priority: P0
  evidence: >-
    both parts carry the product's id, and equal what the two services answer and what the database holds; after
    a change of stock and price the next page of every gateway instance shows the new figures
  limit: the next page
  refusal: a part that is missing, empty or of another product is never accepted
  harm: none
- id: HD-122
  capability: Product pages
  title: Stock and price are looked up at the same time, so the customer waits only for the slower one.
  source: "document, section 2, pattern 1 (parallel calls)"
  priority: P1
  evidence: >-
    with 400 ms of delay on both calls, the time that the page takes; the two calls overlap
  limit: the slower call and 250 ms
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
  refusal: neither an invented product nor a server error
  harm: none
- id: HD-124
  capability: Product pages
  title: When stock or price is unavailable, the page says so, shows the other one and never invents a number.
  source: "beyond (section 5 of the document opens such a page and expects nothing)"
  priority: P0
  evidence: >-
    the missing part is marked, with a reason and without a figure; the other part equals the service's own
    answer
  limit: 2 s
  refusal: with both parts missing the page is refused
  harm: disruptive
- id: HD-161
  capability: Product pages
  title: A customer can check up to 100 products at once and gets the right stock and price for each.
  source: "document, section 2, pattern 3"
  priority: P0
  evidence: >-
    one result for each of eight products, equal to the database; an unknown one is marked and spoils no other;
    one call to each service, for 8 products as for 100; with the price service failing every stock figure still
    arrives
  limit: 100 products, one call to each service
  refusal: an empty list and a list of 101 products
  harm: disruptive

# ------------------------------------------------------------------ Orders
- id: HD-141
  capability: Orders
  title: An order is confirmed with its own number and the right total, and exactly the ordered pieces are reserved.
  source: "document, section 2, pattern 2 (201, orderId, total; sequential calls)"
  priority: P0
  evidence: >-
    the total equals quantity times price in the database; orders, reservations and stock there agree with the
    receipt; the order read by its number equals the receipt; fifty orders at once get fifty numbers; every
    product is reserved before any price is asked for
  limit: none
  refusal: none
  harm: none
- id: HD-142
  capability: Orders
  title: An order for more than is in stock is refused, and the customer is told how many are left.
  source: "document, section 2, pattern 2 (9999 pieces: 400 and an error)"
  priority: P0
  evidence: >-
    400 with the product, the pieces asked for and the pieces left; the stock of every product in the basket is
    unchanged, and no order is confirmed
  limit: none
  refusal: one piece too many; an order of exactly the last piece is confirmed
  harm: none
- id: HD-143
  capability: Orders
  title: When twenty customers order the last five pieces at the same moment, exactly five orders are confirmed.
  source: beyond
  priority: P0
  evidence: >-
    receipts, orders and reservations counted; no piece is left
  limit: exactly 5 of 20
  refusal: the other fifteen are refused because nothing is left, and for no other reason
  harm: none
- id: HD-144
  capability: Orders
  title: If an order fails half-way, all its reserved pieces go back into stock, even if this needs several attempts.
  source: "document, section 2, pattern 2 (rollback)"
  priority: P0
  evidence: >-
    the price service fails after the reservation; when the customer is told, the stock is as before, and
    nothing is confirmed; the same while pieces cannot be given back either; the stock is as before soon after
    the stock service answers again
  limit: before the customer is told; if that fails, 10 s after the stock service answers again
  refusal: the order can never be found as confirmed
  harm: disruptive
- id: HD-146
  capability: Orders
  title: An order is carried out once, even if the customer or a service sends it twice.
  source: beyond
  priority: P0
  evidence: >-
    sent twice, one after the other and at the same moment, it gives one receipt, one order and one reservation;
    a reservation whose answer was lost is sent again and reserves once
  limit: none
  refusal: the same key with another basket; two orders without a key are two orders
  harm: disruptive
- id: HD-147
  capability: Orders
  title: An order with a mistake is refused before anything is reserved, and the customer is told what is wrong.
  source: "document, key verification point 5"
  priority: P1
  evidence: >-
    no products, no customer, zero, negative or non-numeric pieces, a product twice, an unknown product, no
    order at all; each message names the field or the product; no stock was reserved for any of them
  limit: none
  refusal: the promise itself
  harm: none

# ------------------------------------------------------------------ Stock reports
- id: HD-181
  capability: Stock reports
  title: A stock report that a manager orders is finished within one minute and has the right figures.
  source: "document, section 2, pattern 4 (202, jobId, 30 polls every 2 s)"
  priority: P0
  evidence: >-
    202 with a number; the status only moves forward, from pending to running to completed; the line of a
    product made for the scenario equals the database
  limit: accepted within 1 s, finished within 60 s
  refusal: an unknown number, an end before the start, an unknown kind of report
  harm: none
- id: HD-182
  capability: Stock reports
  title: A stock report that cannot be made is marked as failed within one minute, with the reason.
  source: "document, section 2, pattern 4 (failed, timed out)"
  priority: P1
  evidence: >-
    with the stock service failing the status ends as failed and names this service; a later report is completed
  limit: 60 s
  refusal: a completed report without a result
  harm: disruptive
- id: HD-183
  capability: Stock reports
  title: A stock report is finished exactly once, even if the program that works on it crashes.
  source: beyond
  priority: P1
  evidence: >-
    the worker is killed while the report is running; a second attempt completes it, and there is one result
  limit: 60 s
  refusal: none
  harm: disruptive

# ------------------------------------------------------------------ Tracing
- id: HD-201
  capability: Tracing
  title: Every request has its own number, and support can follow it by that number through all services.
  source: "document, section 3 (X-Correlation-Id); section 6 (X-Request-Id in all logs)"
  priority: P0
  evidence: >-
    both numbers come back with every answer, errors too, and stand in the logs of exactly the services that
    worked on it; this for a page, an order and a report with its worker; requests without numbers get fresh
    ones; sixty customers at the same moment each keep their own
  limit: found within 10 s
  refusal: a number that is too long or could forge a log line is replaced, and stands in no log
  harm: none
- id: HD-204
  capability: Tracing
  title: A trace shows every step of a request through the services, and how long each step took.
  source: "document, introduction and section 3"
  priority: P1
  evidence: >-
    the trace of a page, read from the trace store, is one tree of the gateway, its two calls and the two
    services; each step lies within its parent's time, and the logs carry the same trace number
  limit: complete within 10 s
  refusal: no trace is unknown, never a pass
  harm: none

# ------------------------------------------------------------------ Errors and delays
- id: HD-221
  capability: Errors and delays
  title: When a service fails, the customer gets a clear error message without technical details, never a false success.
  source: "document, section 3 (error propagation); key verification points 2 and 5"
  priority: P0
  evidence: >-
    each way to fail has its status; server error, garbled answer and cut line 502, not reachable 503, silence
    504; every message has a code, a sentence and the request's numbers, and no address, name of a class or
    piece of code; no order is confirmed and no report completed by such a request
  limit: none
  refusal: a refusal by a service stays a refusal
  harm: disruptive
- id: HD-241
  capability: Errors and delays
  title: When a service hangs, a page takes at most two seconds, an order five, and everything else stays fast.
  source: "document, section 3 (timeout); key verification point 6"
  priority: P0
  evidence: >-
    times of pages and orders with either service holding every call; the page marks the missing part; order
    look-ups on every gateway instance while thirty pages wait; nothing stays reserved for an order that was
    given up, even if its reservation arrives late
  limit: page 2 s, order 5 s, 95 % of look-ups 300 ms
  refusal: none
  harm: disruptive
- id: HD-243
  capability: Errors and delays
  title: A network delay of half a second makes pages half a second slower and breaks nothing.
  source: "document, section 5 (delay of 500 ms added and removed)"
  priority: P1
  evidence: >-
    medians before, during and after; all pages are complete and right
  limit: 450 to 750 ms slower, and as fast as before afterwards
  refusal: a delay that a call of the suite's own does not feel makes the result unknown
  harm: disruptive
- id: HD-261
  capability: Errors and delays
  title: A failed call between services is repeated once, but never more often, and customers do not notice it.
  source: "document, section 7 (retry behavior); key verification point 6"
  priority: P1
  evidence: >-
    one call fails (bad gateway, unavailable, cut line), and the page is complete after exactly two calls; while
    every call fails, never more than two calls for a page
  limit: 2 calls for each request and service
  refusal: an unknown product, a shortage and a call that was not answered in time are never repeated
  harm: disruptive

# ------------------------------------------------------------------ Circuit breaker
- id: HD-281
  capability: Circuit breaker
  title: After five failures in a row the store stops calling a broken service and answers at once without it.
  source: "document, section 3 (ten failing health checks at once); key verification point 7"
  priority: P0
  evidence: >-
    five calls from each gateway instance, one after the other; twenty further pages cause none and mark the
    missing part; ten health checks at once with the simulated failure open it too; the metrics of every gateway
    instance say open
  limit: 5 failures; 200 ms for a page while open
  refusal: four failures and then a success leave it closed
  harm: disruptive
- id: HD-282
  capability: Circuit breaker
  title: The store uses a repaired service again by itself, without a restart.
  source: beyond
  priority: P0
  evidence: >-
    with ten pages a second, time from the repair until every gateway instance says closed; all pages are
    complete again; no call during the pause, and the whole pause again after a failed trial
  limit: 8 s (the pause of 3 s and 5 s)
  refusal: none
  harm: disruptive
- id: HD-284
  capability: Circuit breaker
  title: A service is never cut off because of unknown products, refused orders or the failure of another service.
  source: beyond
  priority: P1
  evidence: >-
    after twenty unknown products and twenty orders above the stock the next page is complete; with the stock
    service cut off every page still has its price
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
    the document's stages and half a minute at the peak, each page begun at its planned time and timed from
    there; 95 % over the whole run and at the peak; stock and price of every page are checked, and a wrong page
    counts as failed; printed beside it, average, P95, P99, error rate, throughput and the share of pages below
    500 ms; afterwards no restart, no breaker open, as many database connections as before
  limit: P95 below 500 ms, errors below 10 %, 100 customers with two pages a second each
  refusal: a load that was not delivered as planned is unknown, never a pass
  harm: disruptive

# ------------------------------------------------------------------ Outages
- id: HD-341
  capability: Outages
  title: The store keeps working without the stock or the price service, and uses it again when it returns.
  source: "document, section 5 (inventory stopped, page opened, inventory started); key verification point 2"
  priority: P0
  evidence: >-
    each service stopped for itself, then both; order look-ups go on, pages mark what is missing, orders are
    refused; with both stopped pages are refused, and no answer holds a figure; pages are complete again after
    the return, and nothing else was restarted
  limit: 2 s for each answer; complete 30 s after the return
  refusal: no page shows a figure of a stopped service
  harm: disruptive
- id: HD-343
  capability: Outages
  title: No confirmed order is lost when the database stops or crashes, and the store recovers by itself within 60 seconds.
  source: "beyond; document, section 1 (the health pages must tell the truth)"
  priority: P1
  evidence: >-
    every confirmed order is found once, by its number and in the database; stock and prices are unchanged;
    meanwhile orders and reports are refused, and the stock and price services call themselves unhealthy and get
    no calls; no service was restarted
  limit: 0 lost; unhealthy within 10 s; first confirmed order 60 s after the database's return or crash
  refusal: too few orders before or after make the result unknown
  harm: destructive

# ------------------------------------------------------------------ Crashes and releases
- id: HD-361
  capability: Crashes and releases
  title: When one instance of a service crashes, customers can order again within five seconds, and no confirmed order is lost.
  source: beyond
  priority: P0
  evidence: >-
    ten orders a second while an instance of the gateway, then one of the stock service, is killed; time without
    orders as two bounds; confirmed orders against the database, at the first success and when all is whole
    again; reserved pieces equal those of the confirmed orders 20 s later
  limit: 5 s; 0 lost, 0 doubled; the instance is replaced within 60 s
  refusal: too few orders before, during or after make the result unknown
  harm: disruptive
- id: HD-363
  capability: Crashes and releases
  title: A new version is rolled out without one failed request, and a broken version never replaces a working one.
  source: "beyond; the same sentences as WB-104"
  priority: P1
  evidence: >-
    customers open pages during a rollout of the gateway's next version, and of one that cannot start and is
    taken back
  limit: 0 failed of at least 3000
  refusal: the broken version gets no request
  harm: disruptive

# ------------------------------------------------------------------ Monitoring
- id: HD-381
  capability: Monitoring
  title: Metrics count every request, error and order exactly and show how long requests took.
  source: "document, section 6 (metrics on ports 8000, 8001 and 8002); key verification point 9"
  priority: P1
  evidence: >-
    over known pages, unknown products, refused and confirmed orders and planned faults each metric grows by
    exactly these; 200 unknown products add no new series
  limit: no difference
  refusal: a missing metric is never read as zero
  harm: disruptive
- id: HD-401
  capability: Monitoring
  title: Logs show every problem in a searchable form and never contain customer data or passwords.
  source: "document, section 6 (structured logs; error, warn, correlation); section 4 (logs during the load); key verification point 8"
  priority: P1
  evidence: >-
    every line of every service has the agreed form; a failed order is an error, a refused one and an opened
    breaker a warning; a marked customer, order key and token and all passwords are looked for in every line,
    and so is a word that must be found
  limit: 0 lines of another form, 0 findings
  refusal: a page that went well leaves no error
  harm: none

# =====================================================================================================
# Everything that the owner's document names, and what answers it. An item has a list of ids, or {ids, how} where it is met in another
# way than the document describes; the report shows `how` beside the verdict (HF-02).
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
    cascade with failure_mode=timeout: {ids: [HD-301, HD-241], how: a token guards the failure modes}
    ten cascades at once with failure_mode=inventory open the circuit breaker: {ids: [HD-281, HD-301], how: a token guards the failure modes}
  4 load and performance:
    "load-test.js: 30 s to 10 users, 60 s to 100, 30 s to 0; two products a visit": {ids: [HD-321], how: "vegeta in place of k6, which ramps up for 90 s and holds the peak for 30 s"}
    95 % of requests below 500 ms: [HD-321]
    errors below 10 %: [HD-321]
    each response 200 and below 500 ms: {ids: [HD-321], how: the share of such responses is printed}
    logs followed during the load: [HD-401]
  5 chaos:
    inventory service stopped, page opened, service started: [HD-341]
    network delay of 500 ms added and removed: {ids: [HD-243], how: by the fault proxy in place of tc}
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
