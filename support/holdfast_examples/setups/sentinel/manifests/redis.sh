#!/bin/bash
# Starts a server or a Sentinel, or says whether a server may be counted on. Everybody is known by the address of his pod, so
# whoever takes the place of a lost pod must ask who is master now.
set -euo pipefail

sentinels=(redis-sentinel-{0,1,2}.redis-sentinel)
servers=(redis-{0,1,2}.redis)
cd "${REDIS_FOLDER:-/var/lib/redis}"

# What a Sentinel says of the master; nothing when it does not answer within 2 s.
ask() {
  REDISCLI_AUTH=$SENTINEL_PASSWORD timeout 2 redis-cli --raw -h "$1" -p 26379 SENTINEL "$2" mymaster 2>/dev/null || true
}

role_of() { timeout 2 redis-cli --raw -h "$1" ROLE 2>/dev/null | sed -n 1p || true; }

address_of() { getent hosts "$1" | cut -d ' ' -f 1; }

# The master's address: of whom a Sentinel names, else of the server that is one, else of the first server.
master() {
  local one address
  for one in "${sentinels[@]}"; do
    address=$(ask "$one" get-master-addr-by-name | sed -n 1p)
    if [[ -n $address ]]; then echo "$address"; return; fi
  done
  for one in "${servers[@]}"; do
    if [[ $(role_of "$one") == master ]]; then address_of "$one"; return; fi
  done
  address_of "${servers[0]}"
}

# Waits for a master that answers; this server itself does not do so yet.
await_master() {
  until address=$(master) && [[ $address == "$1" || $(role_of "$address") == master ]]; do sleep 1; done
}

case $1 in
  server)
    # A pod deleted by force has a successor on the same claim while its own server is still ending: one at a time.
    exec {lock}>lock
    flock "$lock"
    await_master "$POD_IP"
    # Written through at once, so that a restart costs nothing that was confirmed.
    settings=("dir $PWD" "requirepass $REDISCLI_AUTH" "masterauth $REDISCLI_AUTH" 'appendonly yes' 'appendfsync always')
    [[ $address == "$POD_IP" ]] || settings+=("replicaof $address 6379")
    # They go in through a pipe: no list of processes shows the password, and nothing is left on a disk.
    exec redis-server - < <(printf '%s\n' "${settings[@]}")
    ;;
  sentinel)
    await_master nobody
    umask 077 # the file has passwords in it
    # Its id comes from its name: else the others would take its successor for one Sentinel more.
    printf '%s\n' 'port 26379' "dir $PWD" "requirepass $SENTINEL_PASSWORD" "sentinel monitor mymaster $address 6379 2" \
      "sentinel auth-pass mymaster $REDISCLI_AUTH" "sentinel myid $(sha1sum <<<"$POD_NAME" | cut -c 1-40)" >sentinel.conf
    # It remembers the address of every lost pod. Told one after the other, a copy that lives would now and then wait three
    # minutes behind one of those. 99: all at once.
    echo 'sentinel parallel-syncs mymaster 99' >>sentinel.conf
    exec redis-sentinel sentinel.conf
    ;;
  known) # a master, or a copy that every Sentinel knows: else nobody could let it take over
    role=$(role_of localhost)
    [[ $role != master ]] || exit 0
    [[ $role == slave ]] || exit 1
    for one in "${sentinels[@]}"; do
      copies=$(ask "$one" replicas)
      [[ -z $copies || $copies == *$'\nip\n'"$POD_IP"$'\n'* ]] || exit 1
    done
    ;;
esac
