# The keys of the profile's `own` section that each scenario of svetu needs. Each acts like the tag
# @needs.own.<key> on the scenario: it is skipped if the profile lacks the key, and --tags can select it by that tag.

operating/data_consistency.feature:
  What is published with the monolith is in the listings service, too: [copier]
  While the roll-out is switched off nothing leaves the monolith, and afterwards everything is copied: [copier, side_headers, market_telemetry]
  Sellers who are moved, and moved back, can still change their listings: [copier, side_headers, market_telemetry]
  The <program> shows the pictures of a listing in the order in which they are stored: [copier, side_headers, market_telemetry]
  No change is lost while the <part> is down: [copier]

operating/gradual_rollout.feature:
  every scenario: [copier, side_headers, market_telemetry]

operating/readiness.feature:
  Nine quick checks take at most ten seconds: [copier, side_headers, market_telemetry, grpc_health]
  The marketplace runs with the roll-out that the operator chose: [market_telemetry]
  The listings service answers a first request at its own address: [market_telemetry]
  The monolith passes a customer's request on to the listings service: [copier, side_headers, market_telemetry]
  The search index finds a listing that is for sale: [search_index]

selling/publishing_and_finding.feature:
  Monolith and listings service find the same listings by word, category and price: [copier, side_headers]
  Search finds every listing that is for sale, and none that was removed: [search_index, copier]
  A listing that <somebody> <publishes, changes or removes> is the same everywhere: [copier]
  A listing that <somebody> <publishes, changes or removes> is the same everywhere / New listings: [side_headers]
  A listing that <somebody> <publishes, changes or removes> is the same everywhere / Other changes: [side_headers]
  A listing with a mistake is refused by both programs, and is not stored: [copier]

selling/sign_in_and_ownership.feature:
  The listings service knows which customer is signed in: [side_headers]

surviving/circuit_breaker.feature:
  every scenario: [copier]
  Five failures stop the calls, and two successful trial calls bring them back: [side_headers, market_telemetry]
  The circuit breaker stays closed when customers <make a wrong request>: [side_headers, market_telemetry]
  A failing listings service is tried again every 30 seconds: [side_headers]

surviving/crashes_and_releases.feature:
  every scenario: [copier, side_headers]

surviving/failing_listings_service.feature:
  No request fails while the listings service is down, and it is used again when it is back: [copier, side_headers]
  While the listings service hangs, only its own customers are delayed, and by less than a second: [copier, side_headers]
  A slow answer of the listings service is still used: [copier, side_headers, market_telemetry]
  An outage never looks like a missing listing or an empty search: [copier]
  A read that fails is tried three times within half a second: [copier, side_headers, market_telemetry]
  A seller who was not told whether a listing was published tries again, and only one listing exists: [copier, publish_keys]

surviving/speed_and_endurance.feature:
  For <time> under load, almost every answer is quick and memory use does not keep growing: [copier, side_headers]
