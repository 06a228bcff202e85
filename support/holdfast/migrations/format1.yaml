# Maps release c1a437c (format 1), which supported only the jewelry shop, to the current one.

# Old tag -> today's.
tags:
  needs.fences: needs.network_policies
  needs.served_by_header: needs.own.served_by_header
  needs.drafts: needs.own.drafts
  needs.jobs: needs.own.jobs
  needs.receipts: needs.own.receipts
  needs.gold_price: needs.own.gold_price
  needs.export: needs.own.export
  needs.web_sign_in: needs.own.web_sign_in

# Tags that have no successor -> why.
retired_tags:
  JS-1201: the verdict is checked by holdfast's own tests, not by a scenario
  JS-1202: a diagnosis is attached to every red scenario
  needs.confirmed_by_header: &capability a profile has no such capability any more
  needs.database_read: *capability
  needs.direct_writes: *capability
  needs.config_patch: *capability

# The values that a profile of format 1 implied.
profile_base:
  promises: [jewelry-shop]
  workloads:
    application: {health: /health/, reaches: [database, cache, cache sentinel]}
    front: {health: /nginx-health, reaches: [application]}
    background worker: {reaches: [database, cache, cache sentinel]}
    scheduler: {reaches: [database, cache, cache sentinel]}
  postgres:
    database: {account: {table_schema: probe}, patroni: {}, reaches: [database]}
  redis:
    cache: {reaches: [cache, cache sentinel], sentinel: {reaches: [cache, cache sentinel]}}
  web:
    shop: {workloads: [front, application]}
  own: {served_by_header: true, drafts: true, jobs: true, receipts: true, gold_price: true, export: true, web_sign_in: true}

# Old key -> today's, with all that is below it. The first match counts, and * stands for any one key.
# A key that is null here, or missing, has no successor. After "=": a text that is appended to the value.
profile_keys:
  kube.fault_opt_in_label: cluster.fault_label
  kube: cluster
  platform.hpa_sync_s: cluster.times.autoscaler_s
  platform: cluster.times
  entrance.ingress_namespace: web.shop.entrance
  entrance: web.shop
  parts.database.role_label: postgres.database.patroni.role_label
  parts.database.leader: postgres.database.patroni.leader
  parts.database.follower: postgres.database.patroni.follower
  parts.database.api_port: postgres.database.patroni.port
  parts.watcher.master: redis.cache.sentinel.master
  parts.watcher.quorum: redis.cache.sentinel.quorum
  parts.*.role_label: null
  parts.*.leader: null
  parts.*.follower: null
  parts.*.api_port: null
  parts.*.master: null
  parts.*.quorum: null
  parts.*.number: null
  parts.django: workloads.application
  parts.nginx: workloads.front
  parts.worker: workloads.background worker
  parts.database: postgres.database
  parts.cache: redis.cache
  parts.watcher: redis.cache.sentinel
  parts: workloads
  services.django: workloads.application.service
  services.front: workloads.front.service=:80
  services.leader: postgres.database.service
  services.followers: postgres.database.followers
  services.cache: redis.cache.service
  services.watchers: redis.cache.sentinel.service
  autoscaler.window_s: null
  autoscaler.rush_per_s: workloads.application.autoscaler.peak_per_s
  autoscaler: workloads.application.autoscaler
  quota: quota
  sizes: container_sizes
  configuration: configuration
  credentials.platform_admin: own.platform_admin
  credentials.reader: own.reader
  credentials.probe: postgres.database.account
  credentials.signing_key.secret: own.signing_key
  credentials.cache.secret: redis.cache.password
  settings.app: own.settings
  application.version: own.version
  application.manage: own.manage
  capabilities.served_by_header: own.served_by_header
  capabilities.drafts: own.drafts
  capabilities.jobs: own.jobs
  capabilities.receipts: own.receipts
  capabilities.gold_price: own.gold_price
  capabilities.export: own.export
  capabilities.web_sign_in: own.web_sign_in
  capabilities.instance_access: lacks.instance_access
  capabilities.exec: lacks.exec
  capabilities.evict: lacks.evict
  capabilities.scale: lacks.scale
  capabilities.fences: lacks.network_policies
  capabilities.destructive: lacks.destructive
  expected.*.verdict: null
  expected.JS-1201: null
  expected.JS-1202: null
  expected: expected

# Old workload name -> today's, in configuration.secrets.
profile_parts: {django: application, nginx: front, worker: background worker, watcher: cache sentinel}
