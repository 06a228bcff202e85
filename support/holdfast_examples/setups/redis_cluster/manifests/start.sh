#!/bin/bash
# Starts one server. The first makes the cluster once; after that each meets the others, whose addresses may be new.
set -euo pipefail
cd /var/lib/redis
# A pod deleted by force has a successor on the same claim while its own server is still ending: one at a time.
exec {lock}>lock
flock "$lock"

ask() { timeout 2 redis-cli --raw "$@" 2>/dev/null; }
answering() { for one in $(getent ahostsv4 cache | awk '{print $1}' | sort -u); do ask -h "$one" ping | grep -q PONG && echo "$one"; done; }

join() {
  local peers
  until [[ $(ask cluster info) == *cluster_state:ok* ]] && ! ask cluster nodes | grep -q 'disconnected\|fail'; do
    sleep 1
    mapfile -t peers < <(answering)
    if [[ $(ask cluster info) != *cluster_known_nodes:1$'\r'* ]]; then
      for one in "${peers[@]}"; do [[ $one == "$POD_IP" ]] || ask cluster meet "$one" 6379 >/dev/null; done
    elif [[ $HOSTNAME == cache-0 && ${#peers[@]} == 6 ]]; then
      redis-cli --cluster create "${peers[@]/%/:6379}" --cluster-replicas 1 --cluster-yes
    fi
  done
}
(set +e && join) {lock}>&- &

settings=("dir $PWD" "requirepass $REDISCLI_AUTH" "masterauth $REDISCLI_AUTH" 'appendonly yes' 'appendfsync always'
  'cluster-enabled yes' 'cluster-node-timeout 5000' "cluster-announce-ip $POD_IP" 'repl-diskless-sync-delay 0')
# They go in through a pipe: no list of processes shows the password.
exec redis-server - < <(printf '%s\n' "${settings[@]}")
