# Settings of the application and of the cache; read once at start.
apiVersion: v1
kind: ConfigMap
metadata:
  name: app-config
data:
  APP_VERSION: 1.0.0
  SHOP_HOST: jewelry-shop.local
  DJANGO_ALLOWED_HOSTS: jewelry-shop.local,localhost,django-service,nginx-service
  POSTGRES_HOST: jewelry-shop-db
  POSTGRES_PORT: "5432"
  POSTGRES_DB: jewelry_shop
  POSTGRES_USER: jewelry_app
  POSTGRES_PLATFORM_USER: jewelry_platform
  DB_POOL_MAX: "4"                 # connections per process
  DB_POOL_WAIT_S: "2"
  DB_DEADLINE_S: "10"              # longest time that one request may spend on the database
  WEB_CONCURRENT_MAX: "8"          # concurrent requests per process, not counting health checks
  REDIS_USE_SENTINEL: "True"
  REDIS_SENTINELS: redis-sentinel-0.redis-sentinel-headless,redis-sentinel-1.redis-sentinel-headless,redis-sentinel-2.redis-sentinel-headless
  REDIS_MASTER_NAME: mymaster
  REDIS_FIRST_HOST: redis-0.redis-headless
  REDIS_TIMEOUT_S: "1"
  CACHE_PREFIX: jewelry_shop
  SEARCH_CACHE_S: "3"
  CELERY_ACKS_LATE: "True"
  CELERY_VISIBILITY_S: "20"        # unacknowledged jobs are redelivered after this
  CELERY_RESTORE_S: "5"
  JOB_RESEND_AFTER_S: "10"         # jobs that never started are queued again after this
  JOB_RESEND_EVERY_S: "5"
  RECEIPT_EVERY_S: "3"
  GOLD_PERIOD_S: "10"
  JWT_ACCESS_S: "900"
  JWT_REFRESH_S: "604800"
  PROMETHEUS_MULTIPROC_DIR: /run/shop/metrics
  LOG_LEVEL: INFO
  SHOP_DELAY_MS: "0"
  SHOP_START_DELAY_S: "0"
  SHOP_SERVED_BY: "on"
  SHOP_SWITCH: ""                  # deliberate defects, comma separated
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: redis-config
data:
  REDIS_START_ROLE: sentinel       # a starting server gets its role from the Sentinels
  REDIS_PERSISTENCE: "yes"
  REDIS_MIN_REPLICAS: "1"          # the primary rejects writes unless it has a replica
  REDIS_MAX_LAG_S: "3"
  REDIS_MASTER_NAME: mymaster
  SENTINEL_QUORUM: "2"
  SENTINEL_RESOLVE_HOSTNAMES: "yes"
  SENTINEL_DOWN_AFTER_MS: "5000"
  SENTINEL_FAILOVER_TIMEOUT_MS: "10000"
  CLUSTER_DOMAIN: cluster.local
