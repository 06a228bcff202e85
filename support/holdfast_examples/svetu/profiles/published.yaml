# A profile for the real marketplace, based only on what its team has published. Copy it and put in your own names.
# The example's README.md says what is skipped. Switch on each key of `own` that your marketplace supports.
promises: [svetu]
cluster: {namespace: svetu}
workloads:
  monolith: {deployment: monolith, replicas: {at_least: 1}, service: monolith, port: 3000, health: /health/ready}
  listings service:
    deployment: listings
    replicas: {at_least: 1}
    service: "listings:50051"
    port: 8086
    health: /health/ready
    grpc: 50051
postgres:
  monolith database:
    statefulset: svetu-postgres
    service: svetu-postgres
    account: {secret: svetu-postgres-credentials/auditor-password, user: auditor, database: svetubd}
    tables: {marketplace_listings: "", listing_images: marketplace_listings}   # or c2c_listings and c2c_images
  listings database:
    statefulset: listings-postgres
    service: "listings-postgres:5433"
    account: {secret: listings-postgres-credentials/auditor-password, user: auditor, database: listings}
    tables: {listings: "", listing_images: listings, listing_attributes: listings, indexing_queue: ""}
web:
  marketplace:
    url: http://monolith:3000
    page: /api/v1/marketplace/listings/1?source_type=c2c
    workloads: [monolith]
own:
  signing_key: svetu-jwt-signing/private.pem   # holdfast signs its test customers' JWTs with this key
  rollout: svetu-rollout                       # the ConfigMap with the rollout settings
  invited: [1, 2, 3]                           # customers who use the listings service before everyone else
  grpc_package: listings.v1                    # listingssvc.v1 in later versions
  categories: [1, 2]                           # two categories for test listings
  drafts: true                                 # new listings must be activated
  search_index: {url: "http://opensearch:9200", index: marketplace_listings}   # false if you run no OpenSearch
  copier: false
  side_headers: false
  publish_keys: false
  small_pool: false
  grpc_health: false
  error_codes: false
  market_telemetry: false
