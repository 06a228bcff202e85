#!/bin/bash
# Starts a server or a Sentinel. Each announces the address of its pod's Service, which outlives the pod.
set -euo pipefail
cd /var/lib/redis
umask 077 # sentinel.conf has the password in it
# A pod deleted by force has a successor on the same claim while its own processes are still ending: one at a time.
exec {lock}>"$1.lock"
flock "$lock"

address_of() { until getent hosts "cache-announce-$1" | cut -d ' ' -f 1 | grep .; do sleep 1; done; }
own=$(address_of "${HOSTNAME##*-}")

# The master that a running Sentinel names.
named() {
  local number
  for number in 0 1 2; do
    env -u REDISCLI_AUTH timeout 1 redis-cli --raw -h "cache-announce-$number" -p 26379 \
      SENTINEL get-master-addr-by-name sessions 2>/dev/null | sed -n 1p | grep . && return
  done
  return 1
}

# The one that this pod's Sentinel knew last, else the first server.
remembered() { awk '$1 $2 == "sentinelmonitor" {print $4}' sentinel.conf 2>/dev/null | grep . || address_of 0; }

if ! master=$(named); then
  master=$(remembered)
  if [[ $WHEN_ALONE == lead ]]; then # the sabotage RD-S-08
    master=$own
    [[ $1 == redis ]] || rm -f sentinel.conf
    sleep 15 # so that the race is always lost: pods that start together have all asked before any of them answers
  fi
fi

if [[ $1 == redis ]]; then
  settings=("dir $PWD" "requirepass $REDISCLI_AUTH" "masterauth $REDISCLI_AUTH" "replica-announce-ip $own"
    'appendonly yes' 'appendfsync always' 'repl-diskless-sync-delay 0'
    'min-replicas-to-write 1' 'min-replicas-max-lag 5') # a master that is cut off stops taking writes
  [[ $master == "$own" ]] || settings+=("replicaof $master 6379")
  # They go in through a pipe: no list of processes shows the password.
  exec redis-server - < <(printf '%s\n' "${settings[@]}")
fi
[[ -s sentinel.conf ]] || printf '%s\n' "dir $PWD" "sentinel announce-ip $own" \
  "sentinel monitor sessions $master 6379 2" "sentinel auth-pass sessions $REDISCLI_AUTH" \
  'sentinel down-after-milliseconds sessions 5000' 'sentinel failover-timeout sessions 10000' \
  'sentinel parallel-syncs sessions 2' >sentinel.conf
exec redis-sentinel sentinel.conf
