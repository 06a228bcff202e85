# The platform on Docker Compose. It has no Dapr sidecars, so the services talk to Redis themselves.
# Start it with `HOLDFAST_PLATFORM=compose holdfast up --system bud-stack`, which builds the images, generates the
# credentials, and writes the files that are named here. holdfast_lab/compose/files.py says where they come from.

x-program: &program
  extends: {file: common.yaml, service: program}
  image: localhost/holdfast/bud-stack:1
  env_file: [bud-settings.env]

x-migration: &migration
  extends: {file: common.yaml, service: migration}
  image: localhost/holdfast/bud-stack:1
  env_file: [bud-settings.env]
  depends_on: {postgresql: {condition: service_healthy}}

services:
  postgresql:
    extends: {file: common.yaml, service: postgres}
    env_file: [bud-postgres.env]
    volumes: ["postgresql-data:/var/lib/postgresql/data", "./databases.sql:/etc/postgres/databases.sql:ro"]

  redis:
    extends: {file: common.yaml, service: confined}
    image: localhost/holdfast/redis:1
    command: [redis-alone, --appendonly, "yes", --maxmemory, 64mb]
    env_file: [bud-redis.env]
    volumes: ["redis-data:/var/lib/redis"]
    mem_limit: 160m
    healthcheck: {test: [CMD, bash, -c, ": > /dev/tcp/127.0.0.1/6379"], interval: 5s, retries: 2, start_period: 60s}

  budapp-migration:
    <<: *migration
    command: [bud_stack.migrate, budapp]
    environment:
      POSTGRES_PASSWORD: ${BUD_POSTGRES_BUDAPP_PASSWORD}
      OPERATOR_PASSWORD: ${BUD_ADMIN_PASSWORD}

  budapp:
    <<: *program
    command: [bud_stack.app]
    deploy: {replicas: 2}
    environment:
      DAPR_URL: ""
      POSTGRES_PASSWORD: ${BUD_POSTGRES_BUDAPP_PASSWORD}
      REDIS_PASSWORD: ${BUD_REDIS_REDIS_PASSWORD}
      APP_API_TOKEN: ${BUD_APP_API_TOKEN_APP_API_TOKEN}
      FERNET_KEY: ${BUD_CLUSTER_CRYPTO_FERNET_KEY}
      JWT_PRIVATE_KEY: ${BUD_TOKENS_PRIVATE_PEM}
      ENTRANCE_TOKEN: ${BUD_ENTRANCE_TOKEN}
    healthcheck: {test: [CMD, service-health, "9082"]}
    depends_on: {budapp-migration: {condition: service_completed_successfully}}

  budgateway:
    <<: *program
    command: [bud_stack.gateway]
    deploy: {replicas: 2}
    environment:
      REDIS_PASSWORD: ${BUD_REDIS_REDIS_PASSWORD}
    healthcheck: {test: [CMD, service-health, "3000"]}

  budcluster-migration:
    <<: *migration
    command: [bud_stack.migrate, budcluster]
    environment:
      POSTGRES_PASSWORD: ${BUD_POSTGRES_BUDCLUSTER_PASSWORD}

  budcluster:
    <<: *program
    command: [bud_stack.cluster]
    environment:
      DAPR_URL: ""
      POSTGRES_PASSWORD: ${BUD_POSTGRES_BUDCLUSTER_PASSWORD}
      REDIS_PASSWORD: ${BUD_REDIS_REDIS_PASSWORD}
      APP_API_TOKEN: ${BUD_APP_API_TOKEN_APP_API_TOKEN}
      FERNET_KEY: ${BUD_CLUSTER_CRYPTO_FERNET_KEY}
    mem_limit: 384m                # it runs DBOS, and a thread for each job
    healthcheck: {test: [CMD, service-health, "3003"]}
    depends_on: {budcluster-migration: {condition: service_completed_successfully}}

  budsim:
    <<: *program
    command: [bud_stack.sim]
    environment:
      APP_API_TOKEN: ${BUD_APP_API_TOKEN_APP_API_TOKEN}
    healthcheck: {test: [CMD, service-health, "3002"]}

  budmodel:
    <<: *program
    command: [bud_stack.model]
    environment:
      APP_API_TOKEN: ${BUD_APP_API_TOKEN_APP_API_TOKEN}
    healthcheck: {test: [CMD, service-health, "3004"]}

  budmetrics-migration:
    <<: *migration
    command: [bud_stack.migrate, budmetrics]
    environment:
      POSTGRES_PASSWORD: ${BUD_POSTGRES_BUDMETRICS_PASSWORD}

  budmetrics:
    <<: *program
    command: [bud_stack.metrics]
    environment:
      POSTGRES_PASSWORD: ${BUD_POSTGRES_BUDMETRICS_PASSWORD}
      REDIS_PASSWORD: ${BUD_REDIS_REDIS_PASSWORD}
      APP_API_TOKEN: ${BUD_APP_API_TOKEN_APP_API_TOKEN}
    healthcheck: {test: [CMD, service-health, "3005"]}
    depends_on: {budmetrics-migration: {condition: service_completed_successfully}}

  fault-proxy:
    extends: {file: common.yaml, service: fault-proxy}

volumes:
  postgresql-data:
  redis-data:

# Where the profile differs from profile.yaml.
x-profile:
  postgres: {database: {account: {secret: postgresql/READER_PASSWORD}}}
  redis: {cache: {password: redis/REDIS_PASSWORD}}
  own:
    operator: {secret: budapp-migration/OPERATOR_PASSWORD}
    service_token: budapp/APP_API_TOKEN
    entrance_token: budapp/ENTRANCE_TOKEN
    signing_key: budapp/JWT_PRIVATE_KEY
    fault_account: {secret: postgresql/FAULT_PASSWORD}
    dapr: null
