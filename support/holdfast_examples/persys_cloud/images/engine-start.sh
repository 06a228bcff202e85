#!/bin/bash
# Starts the container engine of a server, with the images that customers order and a socket for the agent.
set -euo pipefail
socket=/run/podman/podman.sock

# The pod outlives an engine that has crashed, and with it the network and the locks of containers that are gone.
rm -f "$socket" /dev/shm/libpod_lock
if ip link delete podman0 2>/dev/null; then
    iptables -t nat --flush
    iptables -t nat --delete-chain
fi

# Control groups version 2, seen from their root: a group with children may hold no processes.
if [ "$(cat /proc/self/cgroup)" = 0::/ ]; then
    mkdir -p /sys/fs/cgroup/engine
    xargs -rn1 < /sys/fs/cgroup/cgroup.procs > /sys/fs/cgroup/engine/cgroup.procs 2>/dev/null || true
    sed -e 's/ / +/g' -e 's/^/+/' < /sys/fs/cgroup/cgroup.controllers > /sys/fs/cgroup/cgroup.subtree_control
fi

podman load --quiet --input /opt/workloads.tar > /dev/null

# The engine makes its socket for root alone. 10001 is the agent.
(until chown 10001 "$socket" 2>/dev/null; do sleep 0.1; done) &
exec podman system service --time=0 "unix://$socket"
