# What published projects do: a secret file, container names, a shared network namespace, a job, profiles, no health checks.
services:
  migrate:
    image: localhost/compose-tests/postgres:15
    entrypoint: ["true"]
  Main_DB:
    image: localhost/compose-tests/postgres:15
    container_name: ${COMPOSE_PROJECT_NAME}-the-database
    environment: {POSTGRES_PASSWORD_FILE: /run/secrets/db_password}
    secrets: [db_password]
    tmpfs: ["/var/lib/postgresql/data:uid=100,gid=102,mode=700"]
    networks: [back]
  tunnel:
    image: debian:12-slim
    command: [sleep, infinity]
    networks: [back, default]
  cache:
    image: localhost/compose-tests/redis:7
    network_mode: service:tunnel
    command: [redis-server, /etc/cache.conf]
    volumes: ["./cache.conf:/etc/cache.conf:ro"]
  pages:
    image: python:3.15.1-trixie
    command: [python3, -m, http.server, "8080"]
    expose: [8080]
    environment: {DB_HOST: Main_DB}
    depends_on:
      migrate: {condition: service_completed_successfully}
  debug:
    image: debian:12-slim
    profiles: [debug]

networks:
  back: {internal: true}
secrets:
  db_password: {file: db_password.txt}
