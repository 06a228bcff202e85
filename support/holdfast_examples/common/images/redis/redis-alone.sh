#!/bin/bash
# Starts one cache server without watchers; further settings (--appendonly yes) are arguments.
set -euo pipefail
folder=${REDIS_FOLDER:-/var/lib/redis}
# A pod deleted by force has a successor on the same claim while its own server is still ending: one at a time.
exec {lock}>"$folder/lock"
flock "$lock"
# The password goes in through a pipe: no list of processes shows it, and nothing is left on a disk.
exec redis-server - --dir "$folder" --maxmemory-policy noeviction "$@" < <(echo "requirepass $REDIS_PASSWORD")
