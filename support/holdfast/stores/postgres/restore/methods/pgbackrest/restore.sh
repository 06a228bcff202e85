# Restores the backup $BACKUP into $COPY and starts PostgreSQL on it. With two arguments, this script acts as that
# server's restore_command, and fetches only the WAL files that are listed in the file `pinned`.
set -eu
here=$(dirname "$0")

is_pinned() {
  while read -r name first last; do
    case $1 in
      "$name") return 0 ;;
      "$name"????????) [ $((0x${1#"$name"})) -ge "$first" ] && [ $((0x${1#"$name"})) -le "$last" ] && return 0 ;;
    esac
  done <"$here/pinned"
  return 1
}

if [ $# = 2 ]; then
  is_pinned "$1" || exit 1
  for _ in 1 2 3; do pgbackrest archive-get "$1" "$2" && exit 0; done
  echo "holdfast: the pinned file $1 cannot be fetched" >&2
  exit 200 # a code above 125 aborts recovery; a lower one would be taken as the end of the archive
fi

data=$PGBACKREST_PG1_PATH
mkdir -p -m 700 "$data"
pgbackrest restore --set="$BACKUP" --tablespace-map-all="$COPY/tablespaces"

version=$(cat "$data/PG_VERSION")
PATH=/usr/lib/postgresql/$version/bin:/usr/pgsql-$version/bin:$PATH
# Discard the live configuration: it archives, connects to other servers, and names files that are not here.
rm -f "$data/postgresql.auto.conf" "$data/standby.signal"
touch "$data/recovery.signal"
prepared=$(LC_ALL=C pg_controldata "$data" | sed -n 's/^max_prepared_xacts setting: *//p')
exec postgres -D "$data" -c config_file="$here/postgresql.conf" -c data_directory="$data" \
  -c hba_file="$here/pg_hba.conf" -c ident_file=/dev/null -c max_prepared_transactions="$prepared" \
  -c restore_command="sh $0 %f %p"
