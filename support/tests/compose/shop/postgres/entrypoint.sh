set -e
if [ ! -s "$PGDATA/PG_VERSION" ]; then
    user=${POSTGRES_USER:-postgres}
    password=${POSTGRES_PASSWORD:-$(cat "$POSTGRES_PASSWORD_FILE")}
    initdb --no-sync --username="$user" --pwfile=<(echo "$password") --auth-host=scram-sha-256 --auth-local=trust
    echo "listen_addresses = '*'" >> "$PGDATA/postgresql.conf"
    printf 'host %s all all scram-sha-256\n' all replication >> "$PGDATA/pg_hba.conf"
    [ "${POSTGRES_DB:-$user}" = postgres ] || echo "CREATE DATABASE ${POSTGRES_DB:-$user}" | postgres --single postgres
fi
exec "$@"
