# kind's node image. It follows images/base/Dockerfile in kind's source.
FROM debian:12-slim
RUN apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
      systemd dbus containerd runc containernetworking-plugins \
      conntrack iptables nftables iproute2 ethtool kmod procps pigz ca-certificates curl jq \
 && rm -rf /var/lib/apt/lists/* /etc/apt/apt.conf.d/test-host-proxy
COPY kind-files /
RUN chmod 755 /usr/local/bin/* /kind/bin/* \
 && cd /lib/systemd/system \
 && rm -f sysinit.target.wants/systemd-tmpfiles-setup.service sockets.target.wants/*udev* sockets.target.wants/*initctl* \
      multi-user.target.wants/* local-fs.target.wants/* basic.target.wants/* /etc/systemd/system/*.wants/* \
 && echo ReadKMsg=no >> /etc/systemd/journald.conf \
 && ln -s /lib/systemd/systemd /sbin/init \
 && ln -s /usr/bin/containerd /usr/bin/ctr /usr/local/bin/ \
 && systemctl enable kubelet.service containerd.service undo-mount-hacks.service \
 && systemctl mask systemd-binfmt.service \
 && mkdir -p /etc/kubernetes/manifests /opt/cni/bin \
 && cd /usr/lib/cni && mv host-local loopback ptp portmap /opt/cni/bin/ && cd / && rm -r /usr/lib/cni \
 && ctr oci spec \
      | jq 'del(.process.rlimits) | .hooks.createContainer += [{path: "/kind/bin/mount-product-files.sh"}]' \
      > /etc/containerd/cri-base.json
# The host's root may lack CAP_SYS_RESOURCE, and Debian's sysctl settings would apply to the whole host.
RUN sed -i 's/restrict_oom_score_adj = false/restrict_oom_score_adj = true/' /etc/containerd/config.toml \
 && sed -i '/^Limit/d; /^OOMScoreAdjust/d' /etc/systemd/system/containerd.service \
 && rm -f /usr/lib/sysctl.d/*
COPY kubeadm kubelet kubectl /usr/bin/
COPY crictl /usr/local/bin/
COPY version /kind/
COPY default-cni.yaml default-storage.yaml /kind/manifests/
RUN --mount=source=images.tar,target=/images.tar \
    containerd > /dev/null 2>&1 & \
    timeout 60 sh -c 'until ctr version > /dev/null 2>&1; do sleep 0.2; done'; \
    ctr --namespace k8s.io images import --no-unpack /images.tar && kill $! && wait
ENV container=docker
STOPSIGNAL SIGRTMIN+3
ENTRYPOINT ["/usr/local/bin/entrypoint", "/sbin/init"]
