# Runs the restored server. `load` initialises it and loads the dump, `serve` starts it for clients, and `ready` is its
# readiness probe. Further arguments are passed to postgres.
# SQL errors may quote rows, so they stay on the volume. Only a count, a statement type and a SQLSTATE are printed.
set -eu
cd "$WORK"
# Debian, Red Hat and Bitnami keep the server's programs out of the PATH.
PATH="/usr/lib/postgresql/$MAJOR/bin:/usr/pgsql-$MAJOR/bin:/opt/bitnami/postgresql/bin:$PATH"
export PATH PGHOST="$SOCKETS" PGDATA="$WORK/data" HOME="$WORK" TMPDIR="$WORK" LC_ALL=C
command=$1
shift

die() {
  echo "holdfast-dump $1: $2" >&2
  exit 1
}

server() {
  # Without workers no subscription and no scheduled job of the live database runs here.
  exec postgres "$@" -k "$SOCKETS" -c archive_mode=off -c max_logical_replication_workers=0 -c max_worker_processes=0
}

# Statements that may fail: the copy has nothing to drop, and lacks what belongs to the live server and not to one of its
# databases, such as tablespaces, memberships in roles and a provider's own functions.
harmless='DROP |SET |COMMENT ON |SECURITY LABEL |ALTER .* (OWNER TO|DROP) |CREATE SCHEMA '
harmless="$harmless|(CREATE|ALTER) (ROLE|DATABASE|TABLESPACE|USER MAPPING|SUBSCRIPTION) "
harmless="$harmless|GRANT (\"[^\"]*\"|[^ ]+) TO |(GRANT|REVOKE) .* ON (TABLESPACE |DATABASE |PARAMETER |[A-Z]+ .?pg_catalog)"

load() {
  for program in initdb postgres pg_ctl pg_isready psql pg_restore grep sed; do
    command -v "$program" >/dev/null || die unknown "the copy's image has no $program; name another as \`image\`"
  done
  echo "$PGPASSWORD" >password
  initdb --username="$PGUSER" --pwfile=password --auth=scram-sha-256 --encoding="$ENCODING" --locale=C >initdb.log 2>&1 ||
    die unknown "initdb has failed in the copy: $(sed -n '/rror\|FATAL/{p;q;}' initdb.log)"
  echo 'host all all all scram-sha-256' >>"$PGDATA/pg_hba.conf"
  server "$@" -c listen_addresses= >server.log 2>&1 &
  until pg_isready --quiet --dbname=postgres; do
    kill -0 $! 2>/dev/null || die unknown "the empty server does not start: $(sed -n '/FATAL/{p;q;}' server.log)"
    sleep 1
  done
  echo 'CREATE DATABASE :"name"' | psql -Xq --dbname=postgres --set=name="$PGDATABASE" 2>/dev/null || true
  # A dump of one database has no roles, but its privileges and policies need them.
  printf '%s\n' "$CREATE_ROLES" | psql -Xq --dbname=postgres 2>/dev/null || true

  status=0
  { if [ -e dump.sql ]; then cat dump.sql; else pg_restore --file=- dump.archive 2>unpacked || : >failed; fi; } |
    psql -Xq --echo-errors --set=VERBOSITY=sqlstate >/dev/null 2>errors || status=$?
  pg_ctl stop --silent --mode=fast --timeout=3600 || status=$?

  if grep -aqE 'ERROR:  53[12]00|No space left' errors server.log; then
    die unknown "the copy has run out of disk space or memory; check the profile's \`size\`"
  elif grep -aq 'terminated by signal 9' server.log; then
    die unknown "the copy's server was killed, probably because it ran out of memory"
  elif [ -e failed ] && [ $status = 0 ]; then
    ! grep -aq 'unsupported version' unpacked || die fails "the dump is from a newer pg_dump than the copy's pg_restore"
    die cut "the dump is cut off or damaged: pg_restore cannot read it to its end"
  fi
  # Join each error and its statement into one line.
  sed -nE '/^(psql:[^ ]* )?ERROR:  [0-9A-Z]{5}$/{N;s/^.*ERROR:  (.{5})\n(psql:[^ ]* )?(STATEMENT:  )?/\1 /p;}' errors >failures
  grep -avE "^.{5} ($harmless)" failures >serious || true
  if grep -aqE '^.{5} CREATE (EXTENSION|COLLATION) ' serious; then
    die unknown "the copy lacks an extension or a locale of the dump; check the profile's \`image\` and \`settings\`"
  elif [ $status != 0 ] && grep -av '^42P04' failures | grep -aq '^..... CREATE DATABASE '; then
    die unknown "the copy lacks the locale or the tablespace of a database of the dump; check the profile's \`image\`"
  elif [ -s serious ] && ! grep -avqE '^42704 (GRANT|REVOKE|CREATE POLICY|ALTER DEFAULT PRIVILEGES) ' serious; then
    die unknown "privileges or policies of the dump name a role that the live server no longer has; take a new backup"
  fi
  if [ -s serious ]; then
    first=$(sed -nE '1s/^(.{5}) (COPY|INSERT|SELECT|GRANT|REVOKE|(CREATE|ALTER|REFRESH)( [A-Z]+)?)?.*/\2 with SQLSTATE \1/p' serious)
    die fails "the dump does not load: $(grep -ac '' serious) of its statements fail, first $first"
  fi
  [ $status = 0 ] || die fails "the dump does not load: psql exited with code $status"
  rm -f dump.sql dump.archive
}

case $command in
  load) load "$@" ;;
  serve) server "$@" -c 'listen_addresses=*' ;;
  ready) exec pg_isready --quiet ;;
esac
