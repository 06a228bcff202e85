#!/bin/bash
# Starts the fault proxy. ROUTES has one line per service: name, `http` or `grpc`, listening port, upstream host:port.
set -euo pipefail
export FAULT_PROXY_FILES=${FAULT_PROXY_FILES:-/etc/fault-proxy}
export FAULT_PROXY_ADDRESS=${FAULT_PROXY_ADDRESS:-0.0.0.0}
run=${FAULT_PROXY_RUN:-/run/fault-proxy}
export FAULT_PROXY_MAP=$run/faults.map

awk 'NF {print $1, "none"}' <<<"$ROUTES" >"$FAULT_PROXY_MAP"
while read -r name kind port target; do
  [[ -n $name ]] || continue
  until getent ahosts "${target%:*}" >/dev/null; do sleep 0.5; done # wait until the name resolves
  protocol=
  if [[ $kind == grpc ]]; then protocol='proto h2'; fi
  cat <<END
frontend $name from calls
    bind $FAULT_PROXY_ADDRESS:$port $protocol
    default_backend $name
backend $name from $kind
    server $name $target $protocol
END
done <<<"$ROUTES" >"$run/routes.cfg"
exec haproxy -db -f "$FAULT_PROXY_FILES/haproxy.cfg" -f "$run/routes.cfg"
