#!/bin/bash
# Starts a server or a Sentinel. Each announces the address of its pod's Service, which outlives the pod.
set -euo pipefail
cd /var/lib/redis
umask 077 # sentinel.conf has the password in it
# Take a lock: a force-deleted pod may still be running when its replacement mounts the same volume.
exec {lock}>"$1.lock"
flock "$lock"

address_of() { until getent hosts "cache-announce-$1" | cut -d ' ' -f 1 | grep .; do sleep 1; done; }
service_ip=$(address_of "${HOSTNAME##*-}")

# Print the master's address according to any running Sentinel.
reported_master() {
  local number
  for number in 0 1 2; do
    env -u REDISCLI_AUTH timeout 1 redis-cli --raw -h "cache-announce-$number" -p 26379 \
      SENTINEL get-master-addr-by-name sessions 2>/dev/null | sed -n 1p | grep . && return
  done
  return 1
}

# Print the master that this pod's Sentinel last recorded, or else the first server's address.
last_known_master() { awk '$1 $2 == "sentinelmonitor" {print $4}' sentinel.conf 2>/dev/null | grep . || address_of 0; }

if ! master=$(reported_master); then
  master=$(last_known_master)
  if [[ $WHEN_ALONE == lead ]]; then # the sabotage RD-S-08
    master=$service_ip
    [[ $1 == redis ]] || rm -f sentinel.conf
    sleep 15 # force the race: pods that start together all look for a master before any of them responds
  fi
fi

if [[ $1 == redis ]]; then
  settings=("dir $PWD" "requirepass $REDISCLI_AUTH" "masterauth $REDISCLI_AUTH" "replica-announce-ip $service_ip"
    'appendonly yes' 'appendfsync always' 'repl-diskless-sync-delay 0'
    'min-replicas-to-write 1' 'min-replicas-max-lag 5') # a partitioned master stops accepting writes
  [[ $master == "$service_ip" ]] || settings+=("replicaof $master 6379")
  # Pass the settings through a pipe, to keep the password out of the process list.
  exec redis-server - < <(printf '%s\n' "${settings[@]}")
fi
[[ -s sentinel.conf ]] || printf '%s\n' "dir $PWD" "sentinel announce-ip $service_ip" \
  "sentinel monitor sessions $master 6379 2" "sentinel auth-pass sessions $REDISCLI_AUTH" \
  'sentinel down-after-milliseconds sessions 5000' 'sentinel failover-timeout sessions 10000' \
  'sentinel parallel-syncs sessions 2' >sentinel.conf
exec redis-sentinel sentinel.conf
