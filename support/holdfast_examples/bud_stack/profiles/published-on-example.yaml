# published.yaml for the harmless change BS-H-05, with two more credentials. Unlike the published platform, the example
# does not trust every X-Forwarded-For, and its access tokens last only a minute.
promises: [bud-stack]
cluster: {namespace: bud-e2e}
workloads:
  application: {deployment: budapp, replicas: {at_least: 1}, container: service, service: budapp, port: 9082, health: /health}
  gateway: {deployment: budgateway, replicas: {at_least: 1}, service: budgateway, port: 3000, health: /health}
  cluster service: {deployment: budcluster, container: service, service: budcluster, port: 3003, health: /health}
  simulator: {deployment: budsim, service: budsim, port: 3002, health: /health}
  model service: {deployment: budmodel, service: budmodel, port: 3004, health: /health}
  usage service: {deployment: budmetrics, service: budmetrics, port: 3005, health: /health}
postgres:
  database:
    statefulset: postgresql
    service: postgresql
    account: {secret: bud-postgres/READER_PASSWORD, user: acceptance_reader, database: budapp}
    tables: {project: "", credential: project, workflow: "", model: "", cluster: "", endpoint: project}
redis:
  cache: {statefulset: redis, service: redis, password: bud-redis/REDIS_PASSWORD}
web:
  platform: {url: "http://budapp:9082", workloads: [application]}
own:
  operator: {user: operator@example.com, secret: bud-admin/PASSWORD}
  entrance_token: bud-entrance/TOKEN
  signing_key: bud-tokens/private.pem
  sessions: {access: 60, session: 180, remembered: 1800}
  protection:
    login: {attempts: 10, seconds: 10}
    sign_up: {attempts: 3, seconds: 20}
    renewal: {attempts: 20, seconds: 10}
    lock: {attempts: 5, seconds: 8}
    code_s: 30
  dapr:
    workloads: [application, cluster service]
    components: {messages: pubsub.redis, state: state.redis}
    topics: [budAppMessages]
  local_model: bud/echo-small
  platform_tables: false
  example_models: false
  redis_streams: false
  internal_routes: false
  refusal_codes: false
