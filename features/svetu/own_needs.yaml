# The keys of the profile's `own` section that each scenario of svetu needs. Each acts like the tag
# @needs.own.<key> on the scenario: it is skipped if the profile lacks the key, and --tags can select it by that tag.

operating/data_consistency.feature:
  No change is lost while the <part> is down: [copier]

operating/gradual_rollout.feature:
  A mistyped percentage moves nobody: [market_telemetry]
  Every request is counted and logged with the program that answered it: [side_headers, market_telemetry]

operating/readiness.feature:
  The listings service answers a first request at its own address: [market_telemetry]
  The search index finds a listing that is for sale: [search_index]

selling/publishing_and_finding.feature:
  Fifty readers at the same moment each get their own listing: [small_pool]
  Monolith and listings service find the same listings by word, category and price: [copier, side_headers]
  Search finds every listing that is for sale, and none that was removed: [search_index]
  The search index gains new listings, and loses removed ones: [search_index]

selling/sign_in_and_ownership.feature:
  The listings service knows which customer is signed in: [side_headers]

surviving/circuit_breaker.feature:
  Five failures stop the calls, and two successful trial calls bring them back: [copier, side_headers, market_telemetry]
  Four failures, a success and four failures do not stop the calls: [copier]
  The circuit breaker stays closed when customers <make a wrong request>: [copier, side_headers, market_telemetry]
  A failing listings service is tried again every 30 seconds: [copier, side_headers]

surviving/crashes_and_releases.feature:
  The marketplace is back soon after <the monolith fails>: [copier, side_headers]
  No reader notices that <the listings service fails>: [copier, side_headers]
  A listings service that hangs only for a moment is not restarted: [copier, side_headers]
  The <part> recovers when the <database> is back: [copier, side_headers]

surviving/failing_listings_service.feature:
  No request fails while the listings service is down, and it is used again when it is back: [copier, side_headers]
  While the listings service hangs, only its own customers are delayed, and by less than a second: [copier, side_headers]
  A slow answer of the listings service is still used: [copier, side_headers, market_telemetry]
  An outage never looks like a missing listing or an empty search: [copier]
  A read that fails is tried three times within half a second: [copier, side_headers, market_telemetry]
  A seller who was not told whether a listing was published tries again, and only one listing exists: [copier, publish_keys]
