#!/bin/sh
# Docker's health check for a service. The argument is its HTTP port. Exits with 0 if the service is ready.
# Docker has no liveness probe, so this also kills a service that hangs. Its restart policy then starts it again.
timeouts=$TMPDIR/health-timeouts
get() { curl --fail --silent --show-error --output /dev/null --max-time "$1" "http://127.0.0.1:$port$2"; }
port=$1

if get 1 /readyz; then
    [ ! -e "$timeouts" ] || rm "$timeouts"
    exit 0
fi
get 2 /livez 2> /dev/null
if [ $? = 28 ]; then echo >> "$timeouts"; else rm -f "$timeouts"; fi # 28 is curl's exit code for a timeout
if [ -e "$timeouts" ] && [ "$(wc -l < "$timeouts")" -ge 3 ]; then
    kill -KILL "$(cat "$TMPDIR/main.pid")"
    kill -CONT 1 # the container ends when its first process notices
fi
exit 1
