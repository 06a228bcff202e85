#!/bin/bash
# Starts a Redis server or a Sentinel, or checks that the Sentinels have discovered a server. Members are identified by
# pod IP, so a replacement pod must first look up the current master.
set -euo pipefail

sentinels=(redis-sentinel-{0,1,2}.redis-sentinel)
servers=(redis-{0,1,2}.redis)
cd "${REDIS_FOLDER:-/var/lib/redis}"

# Run the SENTINEL subcommand $2 on the Sentinel $1. Prints nothing if it does not respond within 2 s.
query_sentinel() {
  REDISCLI_AUTH=$SENTINEL_PASSWORD timeout 2 redis-cli --raw -h "$1" -p 26379 SENTINEL "$2" mymaster 2>/dev/null || true
}

role_of() { timeout 2 redis-cli --raw -h "$1" ROLE 2>/dev/null | sed -n 1p || true; }

address_of() { getent hosts "$1" | cut -d ' ' -f 1; }

# Print the master's address according to a Sentinel. Fall back to a server with that role, then to the first server.
master() {
  local host address
  for host in "${sentinels[@]}"; do
    address=$(query_sentinel "$host" get-master-addr-by-name | sed -n 1p)
    if [[ -n $address ]]; then echo "$address"; return; fi
  done
  for host in "${servers[@]}"; do
    if [[ $(role_of "$host") == master ]]; then address_of "$host"; return; fi
  done
  address_of "${servers[0]}"
}

# Set $address to the master's once it responds, or once it is $1: this server, which has not started yet.
await_master() {
  until address=$(master) && [[ $address == "$1" || $(role_of "$address") == master ]]; do sleep 1; done
}

case $1 in
  server)
    # Take a lock: a force-deleted pod may still be running when its replacement mounts the same volume.
    exec {lock}>lock
    flock "$lock"
    await_master "$POD_IP"
    # fsync every write, so that a restart loses no acknowledged data.
    settings=("dir $PWD" "requirepass $REDISCLI_AUTH" "masterauth $REDISCLI_AUTH" 'appendonly yes' 'appendfsync always')
    [[ $address == "$POD_IP" ]] || settings+=("replicaof $address 6379")
    # Pass the settings through a pipe, to keep the password out of the process list and off the disk.
    exec redis-server - < <(printf '%s\n' "${settings[@]}")
    ;;
  sentinel)
    await_master nobody
    umask 077 # the file has passwords in it
    # Derive the id from the pod's name. Otherwise the others would count a replacement pod as an additional Sentinel.
    printf '%s\n' 'port 26379' "dir $PWD" "requirepass $SENTINEL_PASSWORD" "sentinel monitor mymaster $address 6379 2" \
      "sentinel auth-pass mymaster $REDISCLI_AUTH" "sentinel myid $(sha1sum <<<"$POD_NAME" | cut -c 1-40)" >sentinel.conf
    # Sentinel remembers the address of every lost pod. If it reconfigured replicas one at a time, a live replica would
    # sometimes wait three minutes behind a dead one. 99 reconfigures all at once.
    echo 'sentinel parallel-syncs mymaster 99' >>sentinel.conf
    exec redis-sentinel sentinel.conf
    ;;
  known) # succeeds for a master, or for a replica that every Sentinel has discovered and so could promote
    role=$(role_of localhost)
    [[ $role != master ]] || exit 0
    [[ $role == slave ]] || exit 1
    for host in "${sentinels[@]}"; do
      replicas=$(query_sentinel "$host" replicas)
      [[ -z $replicas || $replicas == *$'\nip\n'"$POD_IP"$'\n'* ]] || exit 1
    done
    ;;
esac
