#!/bin/sh
# Starts docker-proxy for one published port. A port on 127.0.0.1 or on all addresses is opened on the host's 127.0.0.1,
# as Docker Desktop does. The proxy runs in the only group that the host's firewall lets through to containers.
case " $* " in
*" -host-ip 127.0.0.1 "* | *" -host-ip 0.0.0.0 "*)
    exec nsenter --target 1 --net setpriv --regid "$PROXY_GID" --clear-groups docker-proxy "$@" -host-ip 127.0.0.1
    ;;
*)
    exec docker-proxy "$@"
    ;;
esac
