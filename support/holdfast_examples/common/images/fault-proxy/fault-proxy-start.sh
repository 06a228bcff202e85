#!/bin/bash
# Starts the fault proxy. ROUTES has one line per service: name, `http` or `grpc`, listening port, upstream host:port.
# With FAULT_PROXY_DNS (host:port), the proxy balances between the addresses that this DNS server has for an upstream,
# and follows their changes. Docker Compose needs that, because its services have no address of their own.
set -euo pipefail
export FAULT_PROXY_FILES=${FAULT_PROXY_FILES:-/etc/fault-proxy}
export FAULT_PROXY_ADDRESS=${FAULT_PROXY_ADDRESS:-0.0.0.0}
run=${FAULT_PROXY_RUN:-/run/fault-proxy}
export FAULT_PROXY_MAP=$run/faults.map

awk 'NF {print $1, "none"}' <<<"$ROUTES" >"$FAULT_PROXY_MAP"
while read -r name kind port target; do
  [[ -n $name ]] || continue
  if [[ -n ${FAULT_PROXY_DNS:-} ]]; then
    checks="check inter 1s fastinter 250ms downinter 250ms rise 1 fall 3" # on a busy host, one check may time out
    server="server-template $name 4 $target resolvers dns init-addr none $checks"
  else
    until getent ahosts "${target%:*}" >/dev/null; do sleep 0.5; done # wait until the name resolves
    server="server $name $target"
  fi
  protocol=
  if [[ $kind == grpc ]]; then protocol='proto h2'; fi
  cat <<END
frontend $name from calls
    bind $FAULT_PROXY_ADDRESS:$port $protocol
    default_backend $name
backend $name from $kind
    $server $protocol
END
done <<<"$ROUTES" >"$run/routes.cfg"
if [[ -n ${FAULT_PROXY_DNS:-} ]]; then
  cat >>"$run/routes.cfg" <<END
resolvers dns
    nameserver dns $FAULT_PROXY_DNS
    timeout resolve 500ms
END
fi
exec haproxy -db -f "$FAULT_PROXY_FILES/haproxy.cfg" -f "$run/routes.cfg"
