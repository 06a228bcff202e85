#!/bin/bash
# Starts a standalone Redis, without Sentinel. Pass further settings as arguments (--appendonly yes).
set -euo pipefail
folder=${REDIS_FOLDER:-/var/lib/redis}
# After a forced deletion, the old pod may still be shutting down on the same volume. Wait for it.
exec {lock}>"$folder/lock"
flock "$lock"
# Pass the password through a pipe, to keep it out of the process list and off the disk.
exec redis-server - --dir "$folder" --maxmemory-policy noeviction "$@" < <(echo "requirepass $REDIS_PASSWORD")
