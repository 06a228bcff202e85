#!/bin/bash
# Starts the container engine of a server, with the images that customers order and a socket for the agent.
set -euo pipefail
socket=/run/podman/podman.sock

# After an engine crash, the pod still has the network and the locks of containers that no longer exist.
rm -f "$socket" /dev/shm/libpod_lock
if ip link delete podman0 2>/dev/null; then
    iptables -t nat --flush
    iptables -t nat --delete-chain
fi

# With cgroup v2, move out of the root cgroup: a cgroup with children must not contain processes.
if [ "$(cat /proc/self/cgroup)" = 0::/ ]; then
    mkdir -p /sys/fs/cgroup/engine
    xargs -rn1 < /sys/fs/cgroup/cgroup.procs > /sys/fs/cgroup/engine/cgroup.procs 2>/dev/null || true
    sed -e 's/ / +/g' -e 's/^/+/' < /sys/fs/cgroup/cgroup.controllers > /sys/fs/cgroup/cgroup.subtree_control
fi

podman load --quiet --input /opt/workloads.tar > /dev/null

# Where a profile for the published product expects it.
ln -sf "$socket" /var/run/docker.sock

# The engine creates its socket for root only. 10001 is the agent's user.
(until chown 10001 "$socket" 2>/dev/null; do sleep 0.1; done) &
exec podman system service --time=0 "unix://$socket"
