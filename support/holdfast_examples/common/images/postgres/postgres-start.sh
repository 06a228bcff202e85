#!/bin/bash
# Starts Patroni, which starts PostgreSQL. Patroni reads every file in a folder, so this member's settings go into one
# more file next to those from the ConfigMap.
set -euo pipefail

folder=/run/postgresql/patroni
mkdir -p "$folder"
ln -sf /etc/patroni/*.yml "$folder/"
# The application's responses name the member that confirmed them, so the server must know its own name.
cat >"$folder/zz-member.yml" <<EOF
name: $POD_NAME
restapi:
  connect_address: $POD_IP:8008
postgresql:
  connect_address: $POD_IP:5432
  parameters:
    shop.member: $POD_NAME
kubernetes:
  namespace: $POD_NAMESPACE
  pod_ip: $POD_IP
EOF

# The folder survives a container restart, so remove stale PID files and sockets.
rm -f /run/postgresql/*.pid /run/postgresql/.s.PGSQL*
# After a forced deletion, the old pod may still be shutting down on the same volume. The pods cannot see each other's
# PIDs, so PostgreSQL's own check for a second server does not work. This lock is held until Patroni exits.
exec {lock}>/var/lib/postgresql/data/lock
flock "$lock"

echo $$ >/run/postgresql/patroni.pid # Patroni inherits this PID through exec
exec python3 -m patroni "$folder"
