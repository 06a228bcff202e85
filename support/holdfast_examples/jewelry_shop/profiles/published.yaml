# A profile that uses only what the published shop (m1ndvortex/jewely) has. Copy it, and replace the example's names
# and sizes with your own. See the example's README.md.
promises: [jewelry-shop]
cluster: {namespace: jewelry-shop}
workloads:
  application:
    deployment: django
    autoscaler: {name: django-hpa, min: 3, max: 5, cpu_percent: 300, memory_average: 280Mi}
    service: "django-service:80,8000"
    port: 8000
    health: /health/
    reaches: [database, cache, cache sentinel]
  front: {deployment: nginx, replicas: {at_least: 2}, service: "nginx-service:80", port: 8080, health: /nginx-health, reaches: [application]}
  background worker: {deployment: celery-worker, replicas: 2, reaches: [database, cache, cache sentinel]}
  scheduler: {deployment: celery-beat, reaches: [database, cache, cache sentinel]}
postgres:
  database:
    statefulset: jewelry-shop-db
    replicas: 3
    service: jewelry-shop-db
    followers: jewelry-shop-db-repl
    account: {secret: postgres-secrets/readonly-password, user: jewelry_tester, database: jewelry_shop}  # or a superuser
    patroni: {role_label: spilo-role, leader: master}
    volume: {claim: pgdata, size: 1Gi, path: /var/lib/postgresql/data}
    reaches: [database]
redis:
  cache:
    statefulset: redis
    replicas: 3
    service: redis
    password: redis-secrets/password
    volume: {claim: data, size: 256Mi, path: /var/lib/redis}
    reaches: [cache, cache sentinel]
    sentinel:
      statefulset: redis-sentinel
      replicas: 3
      quorum: 2
      service: [sentinel, redis-sentinel]
      volume: {claim: data, size: 64Mi, path: /var/lib/redis}
      reaches: [cache, cache sentinel]
web:
  shop: {url: "http://jewelry-shop.local", workloads: [front, application]}
most_per_second: 15                         # the published nginx allows 20 API requests a second per client
quota: {pods: 30, requests.cpu: 1200m, requests.memory: 3200Mi, limits.cpu: "20", limits.memory: 6144Mi, persistentvolumeclaims: 12, requests.storage: 5Gi, services: 16, configmaps: 12, secrets: 10}
container_sizes:
  max: {cpu: "2", memory: 1Gi}
  default: {cpu: 200m, memory: 128Mi}
  default_request: {cpu: 20m, memory: 32Mi}
configuration:
  settings:
    app-config: [APP_VERSION, SHOP_HOST, DJANGO_ALLOWED_HOSTS, POSTGRES_HOST, POSTGRES_PORT, POSTGRES_DB, POSTGRES_USER, POSTGRES_PLATFORM_USER,
      DB_POOL_MAX, DB_POOL_WAIT_S, DB_DEADLINE_S, WEB_CONCURRENT_MAX, REDIS_USE_SENTINEL, REDIS_SENTINELS, REDIS_MASTER_NAME, REDIS_FIRST_HOST,
      REDIS_TIMEOUT_S, CACHE_PREFIX, SEARCH_CACHE_S, CELERY_ACKS_LATE, CELERY_VISIBILITY_S, CELERY_RESTORE_S, JOB_RESEND_AFTER_S, JOB_RESEND_EVERY_S,
      RECEIPT_EVERY_S, GOLD_PERIOD_S, JWT_ACCESS_S, JWT_REFRESH_S, PROMETHEUS_MULTIPROC_DIR, LOG_LEVEL, SHOP_DELAY_MS, SHOP_START_DELAY_S,
      SHOP_SERVED_BY, SHOP_SWITCH]
    redis-config: [REDIS_START_ROLE, REDIS_PERSISTENCE, REDIS_MIN_REPLICAS, REDIS_MAX_LAG_S, REDIS_MASTER_NAME, SENTINEL_QUORUM,
      SENTINEL_RESOLVE_HOSTNAMES, SENTINEL_DOWN_AFTER_MS, SENTINEL_FAILOVER_TIMEOUT_MS, CLUSTER_DOMAIN]
    postgres-config: [patroni.yml, bootstrap.yml]
    nginx-config: [nginx.conf.template]
  may_be_empty: [SHOP_SWITCH]
  secrets:
    app-secrets: {DJANGO_SECRET_KEY: [application, background worker, scheduler], PLATFORM_ADMIN_PASSWORD: []}
    postgres-secrets:
      superuser-password: [database]
      replication-password: [database]
      rewind-password: [database]
      patroni-api-password: [database]
      owner-password: []
      app-password: [application, background worker, scheduler]
      platform-password: [application, background worker, scheduler]
      readonly-password: []
      probe-password: []
    redis-secrets: {password: [cache, cache sentinel, application, background worker, scheduler]}
own:
  signing_key: app-secrets/DJANGO_SECRET_KEY
  settings: app-config
  role_setting: POSTGRES_USER               # DB_USER in the published manifests
  manage: python manage.py
  audit_tables: [audit_logs, api_request_logs]
  # Each scenario gets a new tenant. To use existing ones instead, replace `open_shop` by
  #   shops: [{owner: {user: anna, secret: test-shop/owner}, salesperson: {user: ben, secret: test-shop/salesperson}}]
  open_shop:
    - python
    - manage.py
    - shell
    - -c
    - |
      import json, sys, uuid
      from django.contrib.auth import get_user_model
      from django.db import connection, transaction
      shop, User, key = json.loads(sys.stdin.readline()), get_user_model(), uuid.uuid4()
      with transaction.atomic(), connection.cursor() as cursor:
          cursor.execute("SELECT set_config('app.current_tenant', %s, true), set_config('app.bypass_rls', 'true', true)", [str(key)])
          tenant = User.tenant.field.related_model.objects.create(id=key, slug=shop["slug"], company_name=shop["company_name"])
          for who, role in (("owner", "TENANT_OWNER"), ("employee", "TENANT_EMPLOYEE")):
              user = User(username=shop[who]["username"], email=shop[who]["email"], role=role, tenant=tenant)
              user.set_password(shop[who]["password"])
              user.save()
  platform_api: false
  served_by_header: false
  confirmed_by_header: false
  request_logs: false
  health_details: false
  outage_reasons: false
  unlimited_requests: false
  stock_history: false
  amcheck: false
  sales_metric: false
  drafts: false
  jobs: false
  receipts: false
  gold_price: false
  export: false
  web_sign_in: false
