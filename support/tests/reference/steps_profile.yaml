# The platform for which steps.md shows its examples. It has one of everything, so that nearly every step applies.
promises: [web, postgres, redis, queue]
cluster: {namespace: example}
workloads:
  application:
    deployment: application
    port: 8080
    health: /healthz
    autoscaler: {name: application, min: 2, max: 4, cpu_percent: 70}
    reaches: [orders, cache, queue, payment service]
  payment service: {deployment: payments, replicas: 2, port: 8080}
postgres:
  orders:
    statefulset: database
    replicas: 3
    service: database
    account: {secret: database/password, user: holdfast, database: application}
    patroni: {}
    backup: {cronjob: backup}
    restore: {namespace: restores, rto_s: 600, rpo_s: 3600, pg_dump: {cronjob: backup}}
    tables: {orders: ""}
redis:
  cache: {statefulset: cache, replicas: 3, sentinel: {statefulset: sentinel, replicas: 3}}
kafka:
  queue: {statefulset: queue, replicas: 3, service: queue}
web:
  site:
    url: https://www.example.org
    workloads: [application]
    uses: [orders, cache, payment service]
    actions:
      places an order: {post: /orders, json: {note: "{id}"}, confirmed_by: finds the order}
      finds the order: {get: /orders, expect: {contains: "{id}"}}
      signs in: {post: /login, sign_in: true}
    journey: {first: signs in, again: places an order}
    background: {workers: [payment service], job: places an order, running: finds the order}
fault_proxy: {routes: {payment service: 9000}}
traces: {url: "http://jaeger:16686"}
quota: {pods: 20}
configuration: {settings: {application: [MODE]}}
commands: {deploy: [./deploy.sh]}
existing_data: {orders: {query: SELECT id FROM orders, store: orders}}
