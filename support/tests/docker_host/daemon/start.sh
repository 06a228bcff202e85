#!/bin/sh
# Runs dockerd, with the arguments of this script, in new network and mount namespaces. Process 1 of its PID namespace
# is still in the host's network namespace. The variables come from engine.py.
set -eu
on_host() { nsenter --target 1 --net --mount "$@"; }

# There is no default route, so the host's end of the veth pair is all that can be reached from here.
ip link set lo up
ip link add uplink type veth peer name "$NAME" netns 1
ip address add "$DAEMON_ADDRESS/30" dev uplink
ip link set uplink up
on_host ip address add "$HOST_ADDRESS/30" dev "$NAME"
on_host ip link set "$NAME" up
on_host ip route add "$ADDRESS_RANGE" via "$DAEMON_ADDRESS"
iptables --append INPUT ! --in-interface uplink --protocol tcp --dport "$DAEMON_PORT" --jump REJECT

on_host --wdns="$PWD" "$PYTHON" -m support.tests.docker_host.daemon.apt_relay &

# dockerd and containerd write to /run, /etc and /opt, and kind mounts /lib/modules. None of that may reach the host.
cd "$RUN_DIR"
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /dev/shm
mkdir "$RUN_DIR"
mount --no-canonicalize --bind . "$RUN_DIR"
cd /
for folder in /etc /opt /usr/lib; do
    changes=/run/overlays$folder
    mkdir -p "$changes/upper" "$changes/work"
    mount -t overlay -o "lowerdir=$folder,upperdir=$changes/upper,workdir=$changes/work" overlay "$folder"
done
mkdir -p /lib/modules
rm -rf /etc/docker /etc/resolv.conf
echo "nameserver $BRIDGE_ADDRESS" > /etc/resolv.conf # nothing listens there, so outside names fail at once
mount --make-rshared /

exec dockerd "$@"
