#!/bin/bash
# Starts a Sentinel. Its configuration file is on the persistent volume, because it holds state: the Sentinel's id, the
# current master and the epoch of the last failover. The settings in it are rewritten at every start.
#
# Servers are known by name, Sentinels by id and pod IP. With a name in `announce-ip`, its peers would resolve it for every
# hello message, twelve times a second and inside their event loop: on a busy node they then answer no client for seconds.
set -euo pipefail

file=/var/lib/redis/sentinel.conf
name=$REDIS_MASTER_NAME
first=redis-0.redis-headless.$POD_NAMESPACE.svc.$CLUSTER_DOMAIN

# After a forced deletion, the old pod may still be shutting down on the same volume. Wait for it.
exec {lock}>/var/lib/redis/lock
flock "$lock"

if [[ ! -s $file ]]; then
  if [[ $SENTINEL_RESOLVE_HOSTNAMES != yes ]]; then # sabotage JS-S-28: the master is known by its address
    until address=$(getent hosts "$first"); do sleep 0.5; done # wait until the name resolves
    first=${address%% *}
  fi
  echo "sentinel monitor $name $first 6379 $SENTINEL_QUORUM" >"$file"
fi

managed_keys="port|dir|protected-mode|sentinel (resolve-hostnames|announce-hostnames|announce-ip|announce-port"
managed_keys+="|auth-pass|down-after-milliseconds|failover-timeout|parallel-syncs)"
umask 077 # the file has the servers' password in it
{
  cat <<EOF
port 26379
dir /var/lib/redis
protected-mode no
sentinel resolve-hostnames $SENTINEL_RESOLVE_HOSTNAMES
sentinel announce-hostnames $SENTINEL_RESOLVE_HOSTNAMES
EOF
  grep -Ev "^($managed_keys) " "$file" # keep the Sentinel's state
  cat <<EOF
sentinel auth-pass $name $REDIS_PASSWORD
sentinel down-after-milliseconds $name $SENTINEL_DOWN_AFTER_MS
sentinel failover-timeout $name $SENTINEL_FAILOVER_TIMEOUT_MS
sentinel parallel-syncs $name 1
EOF
} >"$file.new"
mv "$file.new" "$file" # atomic, because the pod may be killed at any moment
exec redis-sentinel "$file"
