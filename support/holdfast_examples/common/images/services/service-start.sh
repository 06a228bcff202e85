#!/bin/bash
# Starts one of a system's programs: the first argument names its module, the others are its own.
set -euo pipefail
echo $$ >"$TMPDIR/main.pid" # of this shell, which becomes the program
exec python3 -m "$@"
