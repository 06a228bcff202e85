# A copy keeps nothing on disk from now on.
set -eu

if ! redis-cli ROLE | grep -qx master; then redis-cli -e CONFIG SET appendonly no; fi
