#!/bin/sh
# Runs patronictl with this member's configuration.
exec python3 -c 'from patroni.ctl import ctl; ctl(prog_name="patronictl")' -c /run/postgresql/patroni "$@"
