# A small shop for the tests: a website with two replicas, PostgreSQL and Redis. No port is published.
x-service: &service
  restart: unless-stopped
  labels: {holdfast.dev/faults: allowed}
x-check: &check {interval: 2s, timeout: 2s, retries: 2, start_period: 60s, start_interval: 500ms}

services:
  web:
    <<: *service
    image: localhost/compose-tests/web:1
    build: web
    deploy: {replicas: 2}
    expose: [8000]
    environment:
      DATABASE_URL: postgresql://shop:tulip-db-4711@db:5432/shop
      REDIS_URL: redis://:tulip-cache-4711@cache:6379/0
      APP_VERSION: ${APP_VERSION:-1}
    healthcheck:
      <<: *check
      test: [CMD, curl, -fsS, -o, /dev/null, "http://localhost:8000/healthz"]
    depends_on:
      db: {condition: service_healthy}
      cache: {condition: service_started}
    networks: [default, data]
  db:
    <<: *service
    image: localhost/compose-tests/postgres:15
    build: postgres
    env_file: db.env
    volumes: ["db:/var/lib/postgresql/data"]
    healthcheck:
      <<: *check
      test: [CMD, bash, -c, "exec 3<>/dev/tcp/127.0.0.1/5432"]
    networks: [data]
  cache:
    <<: *service
    image: localhost/compose-tests/redis:7
    build: redis
    command: [redis-server, --requirepass, tulip-cache-4711, --appendonly, "yes", --maxmemory, 64mb]
    environment: {REDIS_PASSWORD: tulip-cache-4711}
    volumes: ["cache:/data"]
    networks: [data]

networks:
  data: {internal: true}
volumes: {db: {}, cache: {}}
