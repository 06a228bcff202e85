# Describes the bud-stack example to holdfast. For a real installation, copy this file and change the values.
# `holdfast docs profile-keys` explains the keys. Those of `own` are in the README.md beside this file.
promises: [bud-stack]
cluster: {namespace: bud-e2e}
workloads:
  application:     {deployment: budapp, replicas: {at_least: 2}, container: service, service: budapp, port: 9082, health: /readyz}
  gateway:         {deployment: budgateway, replicas: {at_least: 2}, service: budgateway, port: 3000, health: /readyz}
  cluster service: {deployment: budcluster, container: service, service: budcluster, port: 3003, health: /readyz}
  simulator:       {deployment: budsim, replicas: {at_least: 1}, service: budsim, port: 3002, health: /readyz}
  model service:   {deployment: budmodel, replicas: {at_least: 1}, service: budmodel, port: 3004, health: /readyz}
  usage service:   {deployment: budmetrics, replicas: {at_least: 1}, service: budmetrics, port: 3005, health: /readyz}
postgres:
  database:
    statefulset: postgresql
    service: postgresql
    account: {secret: bud-postgres/READER_PASSWORD, user: acceptance_reader, database: budapp}
    volume: {claim: data, size: 1Gi, path: /var/lib/postgresql/data}
    tables: {account: "", session: account, project: account, credential: project, workflow: account, model: "", cluster: workflow,
             endpoint: project}
redis:
  cache: {statefulset: redis, service: redis, password: bud-redis/REDIS_PASSWORD, volume: {claim: data, size: 256Mi, path: /var/lib/redis}}
web:
  platform: {url: "http://budapp:9082", workloads: [application]}
fault_proxy: {routes: {simulator: 3002, cluster service: 3003, model service: 3004, usage service: 3005}}
jobs: 4   # its scenarios mostly wait
own:
  operator: {user: operator@example.com, secret: bud-admin/PASSWORD}
  service_token: bud-app-api-token/APP_API_TOKEN
  entrance_token: bud-entrance/TOKEN       # lets each scenario use its own client IP addresses
  signing_key: bud-tokens/private.pem      # access tokens last a minute here, and some scenarios take longer
  sessions: {access: 60, session: 180, remembered: 1800}
  protection:
    login: {attempts: 10, seconds: 10}
    sign_up: {attempts: 3, seconds: 20}
    renewal: {attempts: 20, seconds: 10}
    lock: {attempts: 5, seconds: 8}
    code_s: 30
  schemas: {budapp: "002", budcluster: "001", budmetrics: "001"}
  clusters: true
  local_model: bud/echo-small
  empty_cache: true
  fault_account: {secret: bud-postgres/FAULT_PASSWORD, user: acceptance_fault}
  dapr:
    workloads: [application, cluster service]
    components: {messages: pubsub.redis, state: state.redis}
    topics: [budAppMessages]
