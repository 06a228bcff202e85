# Turns persistence off if this server is a replica.
set -eu

if ! redis-cli ROLE | grep -qx master; then redis-cli -e CONFIG SET appendonly no; fi
