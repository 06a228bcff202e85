#!/bin/bash
# Starts a member on the volume $VOLUME. The arguments are passed on to mongod.
set -euo pipefail
here=$(dirname "$0")
# Take a lock, because the server of a force-deleted pod may still be running.
exec 9<"$VOLUME"
flock 9
mkdir -p "$VOLUME/db"
# mongod rejects a group-readable key file, and fsGroup makes every file group-readable.
install -m 400 <(echo "$REPLICA_SET_KEY") "$VOLUME/key"
[ -e "$VOLUME/initiated" ] || ( (python3 "$here/initiate.py" && touch "$VOLUME/initiated") 9<&- & )
exec mongod --config "$here/mongod.conf" --dbpath "$VOLUME/db" --keyFile "$VOLUME/key" --nounixsocket "$@"
