#!/bin/bash
# A node's init script, run by tini. It prepares the node, then keeps containerd, the kubelet and kube-proxy running.
# Usage: init.sh NODE_NUMBER NODE_COUNT
set -u
number=$1 count=$2

mount --make-rshared /   # mounts of pods must be seen by the kubelet and its containers alike

# cgroup v2: a cgroup with children cannot hold processes, so move ours into a child and delegate the controllers.
if [ -f /sys/fs/cgroup/cgroup.controllers ]; then
    mkdir -p /sys/fs/cgroup/init
    xargs -rn1 < /sys/fs/cgroup/cgroup.procs > /sys/fs/cgroup/init/cgroup.procs 2>/dev/null || true
    sed -e 's/ / +/g' -e 's/^/+/' < /sys/fs/cgroup/cgroup.controllers > /sys/fs/cgroup/cgroup.subtree_control || true
else
    # cgroup v1: in the root cgroup, each thread of the kubelet and containerd would get as much CPU as all pods.
    mkdir -p /sys/fs/cgroup/cpu/init
    xargs -rn1 < /sys/fs/cgroup/cpu/cgroup.procs > /sys/fs/cgroup/cpu/init/cgroup.procs 2>/dev/null || true
fi

# The host attaches the network interface after the container has started.
until ip -4 addr show eth0 2>/dev/null | grep -q inet; do sleep 0.05; done
sysctl -qw net.ipv4.ip_forward=1

# Block all pod traffic until the NetworkPolicy agent's first sync. These rules also make the kernel load its conntrack
# module, without which the sysctls below do not exist.
nft -f /opt/holdfast/closed.nft

# Expire conntrack entries of failed connections after seconds (default: two minutes). Otherwise a new connection
# from the same source port would be sent to the dead pod again, even though other pods are healthy.
sysctl -qw net.netfilter.nf_conntrack_tcp_timeout_syn_sent=5 net.netfilter.nf_conntrack_tcp_timeout_fin_wait=10

# Traffic of the node itself to Service addresses needs a route before kube-proxy translates the address.
ip route replace 198.19.0.0/16 dev eth0 metric 4096
for other in $(seq 1 "$count"); do
    [ "$other" = "$number" ] || ip route replace "198.19.$other.0/24" via "198.18.0.$((10 + other))"
done

mkdir -p /etc/cni/net.d /etc/containerd
sed "s/@POD_RANGE@/198.19.$number.0\/24/" /opt/holdfast/cni.conflist > /etc/cni/net.d/10-holdfast.conflist
cp /opt/holdfast/containerd.toml /etc/containerd/config.toml
# The image of an existing node may have no crun. With cgroup v2, crun 1.8 also fails unless
# it may lift the limit on locked memory, which needs CAP_SYS_RESOURCE.
crun_works() {
    hash crun && { [ ! -f /sys/fs/cgroup/cgroup.controllers ] || (ulimit -l unlimited); }
}
crun_works 2> /dev/null || sed -i 's/BinaryName = "crun"/BinaryName = "runc"/' /etc/containerd/config.toml

# Mount the volumes before the kubelet starts, or it would give pods the empty mount points.
/opt/holdfast/volume.sh mount-all /opt/local-path-provisioner

for name in kubeadm kubectl kubelet kube-proxy; do ln -sf "/opt/holdfast/bin/$name" "/usr/local/bin/$name"; done

# These programs are mostly idle, and with several threads Go wastes CPU time on waking them. GOGC=200 halves the
# number of garbage collections (default: 100).
export GOMAXPROCS=1 GOGC=200

log=/var/log/holdfast
mkdir -p "$log"
keep() {  # NAME REQUIRED_FILE COMMAND...: run the command once the file exists, and restart it whenever it exits
    local name=$1 needs=$2
    shift 2
    while true; do
        [ -e "$needs" ] && "$@" >> "$log/$name.log" 2>&1
        sleep 0.5
    done &
}

kubelet() {
    local flags=
    [ -f /var/lib/kubelet/kubeadm-flags.env ] && . /var/lib/kubelet/kubeadm-flags.env && flags=${KUBELET_KUBEADM_ARGS:-}
    # shellcheck disable=SC2086  # $flags must be split into arguments
    /usr/local/bin/kubelet --bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf \
        --kubeconfig=/etc/kubernetes/kubelet.conf --config=/var/lib/kubelet/config.yaml $flags
}

keep containerd /usr/bin/containerd /usr/bin/containerd
keep kubelet /var/lib/kubelet/config.yaml kubelet
keep kube-proxy /etc/kubernetes/kube-proxy.yaml /usr/local/bin/kube-proxy --config=/etc/kubernetes/kube-proxy.yaml --hostname-override="$(hostname)"
wait
