# A Redis with two replicas and three Sentinels. It uses the shop's image.
x-redis: &redis
  image: localhost/compose-tests/redis:7
  restart: unless-stopped
  labels: {holdfast.dev/faults: allowed}
  environment: {REDIS_PASSWORD: tulip-cache-4711}
x-replica: &replica
  <<: *redis
  command:
    - sh
    - -c
    - exec redis-server --requirepass "$$REDIS_PASSWORD" --masterauth "$$REDIS_PASSWORD" --appendonly yes --replicaof redis_main 6379
  depends_on: [redis_main]

services:
  redis_main:
    <<: *redis
    command: [sh, -c, 'exec redis-server --requirepass "$$REDIS_PASSWORD" --masterauth "$$REDIS_PASSWORD" --appendonly yes --repl-diskless-sync-delay 0']
    volumes: ["main:/data"]
  redis_b: {<<: *replica, volumes: ["second:/data"]}
  redis_c: {<<: *replica, volumes: ["third:/data"]}
  sentinel:
    <<: *redis
    deploy: {replicas: 3}
    depends_on: [redis_main, redis_b, redis_c]
    command:
      - sh
      - -c
      - |
        [ -f sentinel.conf ] || cat > sentinel.conf <<END
        sentinel resolve-hostnames yes
        sentinel monitor shop redis_main 6379 2
        sentinel auth-pass shop $$REDIS_PASSWORD
        sentinel down-after-milliseconds shop 2000
        sentinel failover-timeout shop 10000
        END
        exec redis-server sentinel.conf --sentinel --protected-mode no

volumes: {main: {}, second: {}, third: {}}
