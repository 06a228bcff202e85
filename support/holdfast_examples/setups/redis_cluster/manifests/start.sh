#!/bin/bash
# Starts one server. The first server creates the cluster, once. After a restart, each server sends CLUSTER MEET to the
# others, because their addresses may have changed.
set -euo pipefail
cd /var/lib/redis
# Take a lock: a force-deleted pod may still be running when its replacement mounts the same volume.
exec {lock}>lock
flock "$lock"

query() { timeout 2 redis-cli --raw "$@" 2>/dev/null; }
live_peers() { for peer in $(getent ahostsv4 cache | awk '{print $1}' | sort -u); do query -h "$peer" ping | grep -q PONG && echo "$peer"; done; }

join() {
  local peers
  until [[ $(query cluster info) == *cluster_state:ok* ]] && ! query cluster nodes | grep -q 'disconnected\|fail'; do
    sleep 1
    mapfile -t peers < <(live_peers)
    if [[ $(query cluster info) != *cluster_known_nodes:1$'\r'* ]]; then
      for peer in "${peers[@]}"; do [[ $peer == "$POD_IP" ]] || query cluster meet "$peer" 6379 >/dev/null; done
    elif [[ $HOSTNAME == cache-0 && ${#peers[@]} == 6 ]]; then
      redis-cli --cluster create "${peers[@]/%/:6379}" --cluster-replicas 1 --cluster-yes
    fi
  done
}
(set +e && join) {lock}>&- &

settings=("dir $PWD" "requirepass $REDISCLI_AUTH" "masterauth $REDISCLI_AUTH" 'appendonly yes' 'appendfsync always'
  'cluster-enabled yes' 'cluster-node-timeout 5000' "cluster-announce-ip $POD_IP" 'repl-diskless-sync-delay 0')
# Pass the settings through a pipe, to keep the password out of the process list.
exec redis-server - < <(printf '%s\n' "${settings[@]}")
