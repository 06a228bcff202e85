# The marketplace on Docker Compose.
# Start it with `HOLDFAST_PLATFORM=compose holdfast up --system svetu`, which builds the images, generates the
# credentials, and writes the files that are named here. holdfast_lab/compose/files.py says where they come from.

x-program: &program
  extends: {file: common.yaml, service: program}
  image: localhost/holdfast/svetu:1

x-migration: &migration
  extends: {file: common.yaml, service: migration}
  image: localhost/holdfast/svetu:1
  env_file: [svetu-common.env]

services:
  svetu-postgres:
    extends: {file: common.yaml, service: postgres}
    env_file: [svetu-postgres-credentials.env]
    environment: {DATABASE: svetubd, OWNER: svetu_app}
    volumes: ["monolith-data:/var/lib/postgresql/data", "./database.sql:/etc/postgres/database.sql:ro"]

  listings-postgres:
    extends: {file: common.yaml, service: postgres}
    env_file: [listings-postgres-credentials.env]
    environment: {DATABASE: listings, OWNER: listings_app, PGPORT: "5433"}
    volumes: ["listings-data:/var/lib/postgresql/data", "./database.sql:/etc/postgres/database.sql:ro"]

  monolith-migration:
    <<: *migration
    command: [svetu.migrate, monolith]
    environment:
      DATABASE_PASSWORD: ${SVETU_POSTGRES_CREDENTIALS_APP_PASSWORD}
    depends_on: {svetu-postgres: {condition: service_healthy}}

  monolith:
    <<: *program
    command: [svetu.monolith]
    env_file: [svetu-common.env, svetu-rollout.env, svetu-monolith.env]
    environment:
      DATABASE_PASSWORD: ${SVETU_POSTGRES_CREDENTIALS_APP_PASSWORD}
      JWT_PUBLIC_KEY: ${SVETU_JWT_PUBLIC_PEM}
      COVERAGE_FILE: /run/service/.coverage
    healthcheck: {test: [CMD, service-health, "3000"]}
    depends_on: {monolith-migration: {condition: service_completed_successfully}}

  listings-migration:
    <<: *migration
    command: [svetu.migrate, listings]
    environment:
      DATABASE_PASSWORD: ${LISTINGS_POSTGRES_CREDENTIALS_APP_PASSWORD}
    depends_on: {listings-postgres: {condition: service_healthy}}

  listings:
    <<: *program
    command: [svetu.listings]
    env_file: [svetu-common.env, svetu-listings.env]
    environment:
      DATABASE_PASSWORD: ${LISTINGS_POSTGRES_CREDENTIALS_APP_PASSWORD}
      JWT_PUBLIC_KEY: ${SVETU_JWT_PUBLIC_PEM}
    healthcheck: {test: [CMD, service-health, "8086"]}
    networks: {default: {aliases: [opensearch]}}   # with DOCUMENTED_ONLY, it stands in for OpenSearch
    depends_on: {listings-migration: {condition: service_completed_successfully}}

  listings-sync:
    <<: *program
    command: [svetu.sync]
    env_file: [svetu-common.env, svetu-rollout.env]
    environment:
      MONOLITH_PASSWORD: ${SVETU_POSTGRES_CREDENTIALS_SYNC_PASSWORD}
      LISTINGS_PASSWORD: ${LISTINGS_POSTGRES_CREDENTIALS_SYNC_PASSWORD}
    healthcheck: {test: [CMD, service-health, "9105"]}
    depends_on:
      monolith-migration: {condition: service_completed_successfully}
      listings-migration: {condition: service_completed_successfully}

  fault-proxy:
    extends: {file: common.yaml, service: fault-proxy}

  svetu-jwt-signing:
    extends: {file: common.yaml, service: test-credentials}
    env_file: [svetu-jwt-signing.env]

volumes:
  monolith-data:
  listings-data:

# Where the profile differs from profile.yaml.
x-profile:
  postgres:
    monolith database: {account: {secret: svetu-postgres/auditor-password}}
    listings database: {port: 5433, account: {secret: listings-postgres/auditor-password}}
  own: {rollout: monolith}
