# The store on Docker Compose.
# Start it with `HOLDFAST_PLATFORM=compose holdfast up --system hello-dd`, which builds the images, generates the
# credentials, and writes the files that are named here. holdfast_lab/compose/files.py says where they come from.

x-program: &program
  extends: {file: common.yaml, service: program}
  image: localhost/holdfast/hello-dd:1
  env_file: [hello-dd-settings.env]
  depends_on: {postgres: {condition: service_healthy}}

services:
  postgres:
    extends: {file: common.yaml, service: postgres}
    env_file: [hello-dd-postgres.env]
    volumes: ["data:/var/lib/postgresql/data", "./store.sql:/etc/postgres/store.sql:ro"]

  api-gateway:
    <<: *program
    command: [hello_dd.gateway]
    deploy: {replicas: 2}
    environment:
      POSTGRES_PASSWORD: ${HELLO_DD_POSTGRES_ORDERS_PASSWORD}
      FAILURE_MODE_TOKEN: ${HELLO_DD_FAILURE_MODE_TOKEN}
    healthcheck: {test: [CMD, service-health, "8000"]}

  inventory-service:
    <<: *program
    command: [hello_dd.inventory]
    deploy: {replicas: 2}
    environment:
      POSTGRES_PASSWORD: ${HELLO_DD_POSTGRES_INVENTORY_PASSWORD}
      FAILURE_MODE_TOKEN: ${HELLO_DD_FAILURE_MODE_TOKEN}
    healthcheck: {test: [CMD, service-health, "8001"]}

  pricing-service:
    <<: *program
    command: [hello_dd.pricing]
    environment:
      POSTGRES_PASSWORD: ${HELLO_DD_POSTGRES_PRICING_PASSWORD}
    healthcheck: {test: [CMD, service-health, "8002"]}

  gateway-worker:
    <<: *program
    command: [hello_dd.worker]
    environment:
      POSTGRES_PASSWORD: ${HELLO_DD_POSTGRES_ORDERS_PASSWORD}
    healthcheck: {test: [CMD, service-health, "8003"]}

  fault-proxy:
    extends: {file: common.yaml, service: fault-proxy}

  trace-store:
    extends: {file: common.yaml, service: confined}
    image: localhost/holdfast/jaeger:1
    mem_limit: 512m

volumes:
  data:

# Where the profile differs from profile.yaml.
x-profile:
  postgres: {database: {account: {secret: postgres/ACCEPTANCE_RO_PASSWORD}}}
  own: {failure_token: api-gateway/FAILURE_MODE_TOKEN}
