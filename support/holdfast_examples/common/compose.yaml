# The services that the examples' compose.yaml files extend. `holdfast up` copies this file to common.yaml.
services:
  confined:
    pull_policy: never             # `holdfast up` builds the images
    restart: unless-stopped
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    labels: {holdfast.dev/faults: allowed}   # holdfast may inject faults here

  # One of an example's own programs. Add `test: [CMD, service-health, PORT]` to its health check.
  program:
    extends: confined
    tmpfs: ["/run/service:size=32m,uid=10001"]
    mem_limit: 256m
    stop_grace_period: 15s         # 3 s to drain, 5 s for open requests, and a margin
    healthcheck: {interval: 3s, timeout: 5s, retries: 2, start_period: 60s}

  migration:
    extends: confined
    restart: "no"
    tmpfs: ["/run/service:size=32m,uid=10001"]

  # Exits at once. Its variables are credentials that only the tests use, and holdfast reads them from its container.
  test-credentials:
    extends: confined
    image: localhost/holdfast/base:1
    command: ["true"]
    restart: "no"
    network_mode: none

  # Add a volume at /var/lib/postgresql/data, SQL files in /etc/postgres, and the passwords that they read.
  postgres:
    extends: confined
    image: localhost/holdfast/postgres:1
    command: [postgres-alone]
    tmpfs: ["/run/postgresql:uid=10002"]
    mem_limit: 384m
    stop_signal: SIGINT            # on SIGTERM, the server would wait for its clients to disconnect
    healthcheck:
      test: [CMD, pg_isready, --host=127.0.0.1]
      interval: 3s
      timeout: 4s
      retries: 2
      start_period: 90s

  fault-proxy:
    extends: confined
    image: localhost/holdfast/fault-proxy:1
    env_file: [fault-proxy.env]
    environment: {FAULT_PROXY_DNS: "127.0.0.11:53"}   # Docker's DNS server
    tmpfs: ["/run/fault-proxy:size=1m,uid=10001"]
    mem_limit: 96m
    stop_grace_period: 5s
    healthcheck:
      test: [CMD, curl, --fail, --silent, "http://127.0.0.1:8404/readyz"]
      interval: 5s
      timeout: 4s
      retries: 2
      start_period: 60s
