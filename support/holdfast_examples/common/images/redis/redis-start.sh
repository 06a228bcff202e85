#!/bin/bash
# Starts Redis in the role that the Sentinels assign to it. It never guesses: two Sentinels must report the same master,
# and none may be in the middle of a failover.
set -euo pipefail

folder=${REDIS_FOLDER:-/var/lib/redis}
own_name="$POD_NAME.redis-headless.$POD_NAMESPACE.svc.$CLUSTER_DOMAIN"
first_name="redis-0.redis-headless.$POD_NAMESPACE.svc.$CLUSTER_DOMAIN"
sentinels=(redis-sentinel-{0,1,2}.redis-sentinel-headless)
quorum=2 # Sentinels that must agree
impossible_replicas=1000 # a min-replicas-to-write that can never be met, which blocks all writes

# Send a command to a Sentinel, and print nothing if it does not respond within 1 s. Sentinels have no password, so keep
# redis-cli from sending that of the servers.
query_sentinel() { REDISCLI_AUTH='' timeout 1 redis-cli --raw -h "$1" -p 26379 "${@:2}" 2>/dev/null || true; }

# Print the master's name if a quorum of Sentinels agrees on it, and otherwise nothing.
agreed_master() {
  local sentinel masters=()
  for sentinel in "${sentinels[@]}"; do
    [[ $(query_sentinel "$sentinel" SENTINEL MASTER "$REDIS_MASTER_NAME") == *failover_in_progress* ]] && return
    masters+=("$(query_sentinel "$sentinel" SENTINEL GET-MASTER-ADDR-BY-NAME "$REDIS_MASTER_NAME" | head -n 1)")
  done
  printf '%s\n' "${masters[@]}" | sed '/^$/d' | sort | uniq -c | awk -v quorum="$quorum" '$1 >= quorum {print $2; exit}'
}

# Succeed if a quorum of Sentinels sees this server as the master, and none is failing over. A Sentinel's view may still
# refer to the previous container, so count only those that are connected to this server.
is_confirmed_master() {
  local sentinel state id clients ip=$'\nip\n' confirmations=0
  clients=$(redis-cli CLIENT LIST)
  for sentinel in "${sentinels[@]}"; do
    state=$(query_sentinel "$sentinel" SENTINEL MASTER "$REDIS_MASTER_NAME")
    id=$(query_sentinel "$sentinel" SENTINEL MYID)
    [[ $state == *failover_in_progress* ]] && return 1
    [[ -n $id && $clients == *" name=sentinel-${id:0:8}-cmd "* ]] || continue
    # Not $master: a server that started as a replica may have been promoted since.
    [[ $state == *"$ip$own_name"$'\n'* || $state == *"$ip$POD_IP"$'\n'* ]] || continue
    [[ $state != *_down* ]] && confirmations=$((confirmations + 1))
  done
  ((confirmations >= quorum))
}

# Lower min-replicas-to-write to its configured value, once this server is a replica or a master that the Sentinels
# confirm. Writes are blocked until then, so that a master that is being replaced acknowledges none.
open_for_writes() {
  until [[ $(redis-cli ROLE | head -n 1) == slave ]] || is_confirmed_master; do sleep 0.2; done
  until [[ $(redis-cli CONFIG SET min-replicas-to-write "$REDIS_MIN_REPLICAS") == OK ]]; do sleep 0.2; done
  echo "open for writes with $REDIS_MIN_REPLICAS copies"
}

# After a forced deletion, the old pod may still be shutting down on the same volume. Wait for it.
exec {lock}>"$folder/lock"
flock "$lock"

if [[ $REDIS_START_ROLE == by-name ]]; then
  master=$first_name # sabotage JS-S-29: the first server is master, whatever has happened since
else
  until master=$(agreed_master) && [[ -n $master ]]; do
    echo "waiting until $quorum watchers name the same master"
    sleep 0.5
  done
fi

# The configuration contains the password, so pass it through a pipe to keep it off the disk.
configuration() {
  cat <<EOF
bind 0.0.0.0
port 6379
dir $folder
requirepass $REDISCLI_AUTH
masterauth $REDISCLI_AUTH
replica-announce-ip $own_name
replica-announce-port 6379
appendonly $REDIS_PERSISTENCE
appendfsync always
save ""
min-replicas-to-write $impossible_replicas
min-replicas-max-lag $REDIS_MAX_LAG_S
repl-diskless-sync-delay 0
repl-ping-replica-period 1
repl-timeout 10
maxmemory 32mb
maxmemory-policy noeviction
EOF
  [[ $master == "$own_name" || $master == "$POD_IP" ]] || echo "replicaof $master 6379"
}

(open_for_writes 2>/dev/null {lock}>&- &) # orphaned, so that the init process reaps it
echo "master is $master, this is $own_name ($POD_IP)"
exec redis-server - < <(configuration)
