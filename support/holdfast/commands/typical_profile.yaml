# `holdfast steps` and the editor files show the steps for this platform until a workspace has a profile of its own.
promises: [web, postgres, redis]
cluster: {namespace: example}
workloads:
  application: {deployment: application, replicas: 2, port: 8080, health: /healthz}
postgres:
  database:
    statefulset: database
    replicas: 3
    service: database
    account: {secret: database/password, user: holdfast, database: application}
    patroni: {}
redis:
  cache: {statefulset: cache, service: cache}
web:
  site: {url: "http://application:8080", workloads: [application], uses: [database, cache]}
