# The images that a kind node has from the start. Each stage is named after the image that it stands in for.
FROM debian:12-slim AS network-tools
RUN apt-get update \
 && apt-get install -y --no-install-recommends python3 tini catatonit iptables nftables conntrack iproute2 \
 && rm -rf /var/lib/apt/lists/*

FROM scratch AS pause
COPY --from=network-tools /usr/bin/catatonit /pause
USER 65535:65535
ENTRYPOINT ["/pause", "-P"]

FROM debian:12-slim AS kube-apiserver
COPY kube-apiserver /usr/local/bin/

FROM debian:12-slim AS kube-controller-manager
COPY kube-controller-manager /usr/local/bin/

FROM debian:12-slim AS kube-scheduler
COPY kube-scheduler /usr/local/bin/

FROM network-tools AS kube-proxy
COPY kube-proxy /usr/local/bin/

FROM debian:12-slim AS etcd
COPY etcd /usr/bin/
COPY --chmod=755 wrappers/etcd.sh /usr/local/bin/etcd

FROM debian:12-slim AS coredns
COPY coredns /usr/bin/
COPY --chmod=755 wrappers/coredns.sh /coredns
ENTRYPOINT ["/coredns"]

FROM network-tools AS kindnetd
COPY netpol /opt/agent/netpol
COPY kindnetd.py /opt/agent/
WORKDIR /opt/agent
CMD ["tini", "--", "python3", "-B", "kindnetd.py"]

FROM debian:12-slim AS local-path-provisioner
COPY local-path-provisioner /usr/local/bin/

FROM debian:12-slim AS local-path-helper
