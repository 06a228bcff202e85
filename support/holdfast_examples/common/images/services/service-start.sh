#!/bin/bash
# Starts a service. The first argument is its Python module, and the others are passed on to it.
set -euo pipefail
echo $$ >"$TMPDIR/main.pid" # the service inherits this PID through exec
exec python3 -m "$@"
