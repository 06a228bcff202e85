# Makes the server $1 the primary. The Sentinels pick the lowest replica-priority, which they read every ten seconds.
set -eu

name=$1.redis-headless.$POD_NAMESPACE.svc.$CLUSTER_DOMAIN
server() { REDISCLI_AUTH=$REDIS_PASSWORD redis-cli -h "$name" "$@"; }
watcher() { redis-cli -p 26379 --raw SENTINEL "$1" "$REDIS_MASTER_NAME"; }
leads() { [[ $(watcher GET-MASTER-ADDR-BY-NAME | head -n 1) == "$name" ]]; }

if ! leads; then
  server CONFIG SET replica-priority 1
  until watcher REPLICAS | grep -x -A 1 slave-priority | grep -qx 1; do sleep 1; done # seconds between checks
  watcher FAILOVER
  until leads; do sleep 1; done
  server CONFIG SET replica-priority 100 # back to the default
fi
until [[ $(server INFO replication | grep -c state=online) == 2 ]]; do sleep 1; done
