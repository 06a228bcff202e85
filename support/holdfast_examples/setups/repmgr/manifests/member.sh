#!/bin/bash
# One member: PostgreSQL and repmgrd. Whenever another member is the primary, this one starts as a fresh clone of it.
set -euo pipefail
export PGDATA=/var/lib/postgresql/data/pgroot PGUSER=postgres PGCONNECT_TIMEOUT=2
run=/run/postgresql conf=/run/postgresql/repmgr.conf number=${HOSTNAME##*-}
# Take a lock: a force-deleted pod may still be running when its replacement mounts the same volume.
exec {lock}>/var/lib/postgresql/data/lock
flock "$lock"
rm -f "$run"/*.pid "$run"/.s.PGSQL* "$PGDATA/postmaster.pid"

cat >"$conf" <<END
node_id=$((number + 1))
node_name='$HOSTNAME'
conninfo='host=$HOSTNAME.members user=postgres dbname=repmgr connect_timeout=2'
data_directory='$PGDATA'
failover='automatic'
promote_command='repmgr -f $conf standby promote'
follow_command='repmgr -f $conf standby follow --upstream-node-id=%n'
monitor_interval_secs=1
reconnect_attempts=2
reconnect_interval=1
connection_check_type='connection'
END

query() { timeout 3 psql -XAt -h "$1" -d repmgr -c "$2" 2>/dev/null; }
TIMELINE="SELECT CASE WHEN pg_is_in_recovery() THEN '0' ELSE left(pg_walfile_name(pg_current_wal_lsn()), 8) END"
# Print the timeline and name of every other reachable member, newest primary first. Replicas report timeline 0.
others() {
  for other in 0 1 2; do
    [[ $other == "$number" ]] || { timeline=$(query "orders-db-$other.members" "$TIMELINE") && echo "$timeline orders-db-$other.members"; } &
  done | sort -r
}
primary() { others | awk '$1 != "0" {print $2; exit}'; }
# Check that repmgr has recorded $1 as the primary, which happens a second after promotion. A clone made before then
# would follow the former primary, which may be this member itself.
recorded() { [[ $(query "$1" "SELECT node_name FROM repmgr.nodes WHERE type = 'primary' AND active") == "${1%.members}" ]]; }
start() { pg_ctl start --wait --silent {lock}>&-; }

bootstrap() {
  rm -rf "$PGDATA"
  initdb --username=postgres --pwfile=<(echo "$PGPASSWORD") --encoding=UTF8 --locale=C.UTF-8 \
    --auth-local=peer --auth-host=scram-sha-256 >/dev/null
  # HAProxy logs in as the unprivileged user `probe` to check whether this is the primary.
  printf '%s\n' 'host postgres probe all trust' 'host all all all scram-sha-256' \
    'host replication all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
  printf '%s\n' "listen_addresses='*'" "unix_socket_directories='$run'" "shared_preload_libraries='repmgr'" \
    shared_buffers=32MB wal_keep_size=64MB max_wal_size=256MB wal_sender_timeout=5s wal_receiver_timeout=5s \
    wal_receiver_status_interval=1s wal_retrieve_retry_interval=1s \
    "synchronous_standby_names='ANY 1 (\"orders-db-0\", \"orders-db-1\", \"orders-db-2\")'" >>"$PGDATA/postgresql.conf"
  start
  PGOPTIONS='-c synchronous_commit=local' psql -Xq -h "$run" -c 'CREATE ROLE probe LOGIN' -c 'CREATE DATABASE repmgr'
  until repmgr -f "$conf" primary register --force; do sleep 1; done
}

# repmgr connects even to its own server by DNS name, which may still resolve to the previous pod's address.
until [[ $(getent hosts "$HOSTNAME.members") == "$(hostname -i) "* ]]; do sleep 1; done
# A former primary resumes its role only if there is no replica that could be promoted.
until upstream=$(primary) && [[ -n $upstream ]] && recorded "$upstream"; do
  upstream=""
  if [[ -e $PGDATA/PG_VERSION && ! -e $PGDATA/standby.signal && ! -e $PGDATA/backup_label && -z $(others) ]]; then start && break; fi
  if [[ ! -e $PGDATA/PG_VERSION && ! -e $PGDATA.cloned && $number == 0 && -z $(others) ]]; then bootstrap && break; fi
  sleep 1
done
if [[ -n $upstream ]]; then
  # If the primary fails during this, the container exits: a replica without repmgrd would stop it from resuming.
  rm -rf "$PGDATA"
  touch "$PGDATA.cloned"
  repmgr -f "$conf" -h "$upstream" -d repmgr standby clone --fast-checkpoint
  start
  repmgr -f "$conf" standby register --force --wait-sync=30  # repmgrd exits if its record has not been replicated yet
fi

repmgrd -f "$conf" --daemonize=false --pid-file="$run/repmgrd.pid" {lock}>&- &
daemon=$!
trap 'kill $daemon; pg_ctl stop --mode=fast --silent; exit 0' TERM
# repmgr does no fencing, so a primary that finds a newer one exits here, and restarts as its replica.
while sleep 2 && kill -0 "$daemon" && kill -0 "$(head -n 1 "$PGDATA/postmaster.pid")"; do
  local_timeline=$(query "$run" "$TIMELINE") || continue
  [[ $local_timeline != 0 ]] || continue
  newest=$(others | awk 'NR == 1 {print $1}')
  [[ ! $newest > $local_timeline ]] || break
done
pg_ctl stop --mode=immediate --silent || true
exit 1
