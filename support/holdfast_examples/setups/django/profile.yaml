# Django's admin site, which this project has not written, on a PostgreSQL under Patroni and a Redis that caches its sessions.
promises: [web]
cluster: {namespace: django}
workloads: {server: {deployment: django, replicas: 2, port: 8000, health: /healthz}}
postgres:
  pages:
    statefulset: orders-db
    replicas: 3
    service: orders-db
    account: {secret: postgres-secrets/superuser-password, user: postgres, database: postgres}
    patroni: {}
redis:
  sessions:
    statefulset: redis
    service: redis
    password: redis/password
web:
  admin:
    url: http://django:8000
    page: /pages/welcome/   # read from the database at every request
    contains: Welcome
    workloads: [server]
