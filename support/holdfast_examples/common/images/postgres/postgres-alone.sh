#!/bin/bash
# Starts a standalone PostgreSQL, without Patroni. Pass further settings as arguments (-c name=value). An empty volume
# is initialized from /etc/postgres/*.sql. These files read passwords from the environment, as in `\getenv app_password
# APP_PASSWORD`.
set -euo pipefail
claim=${PGCLAIM:-/var/lib/postgresql/data}
run=${PGRUN:-/run/postgresql}
sql=${PGSQL:-/etc/postgres}
data=$claim/pgroot

# After a forced deletion, the old pod may still be shutting down on the same volume. Wait for it.
exec {lock}>"$claim/lock"
flock "$lock"
rm -f "$run"/*.pid "$run"/.s.PGSQL* "$data/postmaster.pid" # stale files from the previous container

settings=(-c "unix_socket_directories=$run" -c "external_pid_file=$run/postmaster.pid" -c timezone=UTC
  -c "max_connections=${MAX_CONNECTIONS:-80}" -c shared_buffers=32MB)
if [[ ! -e $data/filled ]]; then # also start over after an interrupted initialization
  rm -rf "$data"
  initdb --pgdata="$data" --username=postgres --encoding=UTF8 --locale=C.UTF-8 --data-checksums \
    --auth-local=peer --auth-host=scram-sha-256 >/dev/null
  echo 'host all all all scram-sha-256' >>"$data/pg_hba.conf"
  pg_ctl start --pgdata="$data" --wait --silent --options="-c listen_addresses= ${settings[*]}"
  for file in "$sql"/*.sql; do
    psql --host="$run" --username=postgres --quiet --no-psqlrc --set=ON_ERROR_STOP=1 --file="$file"
  done
  pg_ctl stop --pgdata="$data" --wait --silent
  touch "$data/filled"
fi
exec postgres -D "$data" -c 'listen_addresses=*' "${settings[@]}" "$@"
