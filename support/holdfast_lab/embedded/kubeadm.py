"""Settings of the cluster as kubeadm, the kubelet and kube-proxy read them."""

from __future__ import annotations

import os
from typing import Any

import yaml

from holdfast_lab.embedded import host
from holdfast_lab.embedded.layout import API_PORT, DNS_SERVICE, POD_RANGE, SERVICE_RANGE, EmbeddedNode

Document = dict[str, Any]

SOCKET = "unix:///run/containerd/containerd.sock"
# Seconds without a heartbeat after which a node counts as not ready (stock: 50; measured here: noticed after 21).
NOT_READY_AFTER_S = 16
# Seconds that pods stay bound to a node that is not ready (stock: 300), short so that a run can watch the move.
EVICT_AFTER_S = 30
# Millicores that the control plane's own pods request. With equal shares that node had no room for the pods of a lost
# one.
_CONTROL_PLANE_M = 220
_INGRESS_M = 100  # what Traefik requests on every node, for the weight alone
# CPU overcommit factor. All running systems request CPU while at most one is busy: without it, two systems left no room
# for the observer on two cores.
_OVERCOMMIT = 2
# Where the API server finds its audit policy, and the folder of its log: on the node's disk that holds all logs.
_AUDIT_POLICY = "/opt/holdfast/audit.yaml"
_AUDIT_FOLDER = "/var/log/kubernetes"
_AUDIT_LOG = f"{_AUDIT_FOLDER}/audit.log"
_MAKE_IT = "DirectoryOrCreate"


def _arguments(**values: str) -> list[dict[str, str]]:
    return [{"name": name.replace("_", "-"), "value": value} for name, value in values.items()]


def _registration(node: EmbeddedNode) -> Document:
    return {
        "name": node.name,
        "criSocket": SOCKET,
        "imagePullPolicy": "Never",
        "taints": [],  # the control plane carries pods too: on three nodes there is nowhere else to go
        "kubeletExtraArgs": _arguments(node_ip=node.address),
    }


def init_settings(node: EmbeddedNode, token: str, kubernetes: str, etcd: str) -> str:
    """Configuration of `kubeadm init` for the first node, with the image tags of Kubernetes and etcd."""
    init = {
        "apiVersion": "kubeadm.k8s.io/v1beta4",
        "kind": "InitConfiguration",
        "localAPIEndpoint": {"advertiseAddress": node.address, "bindPort": API_PORT},
        "bootstrapTokens": [
            {
                "token": token,
                "ttl": "0s",  # nodes may be added at any time; the token only opens a cluster without a way in
                "groups": ["system:bootstrappers:kubeadm:default-node-token"],
                "usages": ["signing", "authentication"],
            }
        ],
        "nodeRegistration": _registration(node),
        "patches": {"directory": "/etc/kubernetes/patches"},
    }
    cluster = {
        "apiVersion": "kubeadm.k8s.io/v1beta4",
        "kind": "ClusterConfiguration",
        "clusterName": "holdfast",
        "kubernetesVersion": kubernetes,
        "imageRepository": "localhost/holdfast",
        "controlPlaneEndpoint": f"{node.address}:{API_PORT}",
        "networking": {"serviceSubnet": SERVICE_RANGE},
        "apiServer": {
            "certSANs": ["127.0.0.1", "localhost"],
            "extraArgs": _arguments(
                kubelet_preferred_address_types="InternalIP",
                enable_aggregator_routing="true",
                default_not_ready_toleration_seconds=str(EVICT_AFTER_S),
                default_unreachable_toleration_seconds=str(EVICT_AFTER_S),
                audit_policy_file=_AUDIT_POLICY,
                audit_log_path=_AUDIT_LOG,
                audit_log_maxsize="50",  # megabytes; a whole run writes about that much
                audit_log_maxbackup="1",
            ),
            "extraVolumes": [
                {"name": "audit-policy", "hostPath": _AUDIT_POLICY, "mountPath": _AUDIT_POLICY, "readOnly": True},
                {"name": "audit-log", "hostPath": _AUDIT_FOLDER, "mountPath": _AUDIT_FOLDER, "pathType": _MAKE_IT},
            ],
        },
        # The disk is the host's, where any other program may hold up a write for a second: what is written is in the
        # memory of the host, which outlives every node (see node/volume.sh).
        "etcd": {"local": {"imageTag": etcd, "extraArgs": _arguments(unsafe_no_fsync="true")}},
        # There is one replica of each. Leader election would only kill them under CPU pressure, and slow a restart.
        "controllerManager": {
            "extraArgs": _arguments(node_monitor_grace_period=f"{NOT_READY_AFTER_S}s", leader_elect="false")
        },
        "scheduler": {"extraArgs": _arguments(leader_elect="false")},
    }
    return yaml.safe_dump_all([init, cluster, kubelet_settings()])


def _reserved(nodes: int, own: int = 0) -> dict[str, str]:
    """A node's systemReserved, so that all nodes together offer the host's memory; `own` in millicores."""
    cores = (os.cpu_count() or 1) * 1000  # a core has 1000 millicores
    memory = int(host.memory_gib() * 1024)
    share = min(cores, (cores * _OVERCOMMIT - _CONTROL_PLANE_M) // nodes + _INGRESS_M + own)
    return {"cpu": f"{cores - share}m", "memory": f"{memory - memory // nodes}Mi"}


def kubelet_patch(nodes: int) -> Document:
    """The control plane node's systemReserved, which leaves room for its own pods."""
    return {"systemReserved": _reserved(nodes, _CONTROL_PLANE_M)}


def kubelet_settings(nodes: int = 1) -> Document:
    """Configuration of every kubelet; each node offers its share of the host."""
    reserved = _reserved(nodes)
    return {
        "apiVersion": "kubelet.config.k8s.io/v1beta1",
        "kind": "KubeletConfiguration",
        "cgroupDriver": "cgroupfs",
        "clusterDNS": [DNS_SERVICE],
        "clusterDomain": "cluster.local",
        "failSwapOn": False,
        "failCgroupV1": False,
        "imageGCHighThresholdPercent": 100,  # never: there is no registry to get an image back from
        "imageGCLowThresholdPercent": 99,
        # The disk is the host's: a full one is the host's matter. Memory as the stock setting says.
        "evictionHard": {
            "memory.available": "100Mi",
            "nodefs.available": "0%",
            "nodefs.inodesFree": "0%",
            "imagefs.available": "0%",
        },
        "nodeLeaseDurationSeconds": NOT_READY_AFTER_S,  # renewed four times in it
        "nodeStatusUpdateFrequency": "4s",  # a change is told as quickly
        "nodeStatusReportFrequency": "5m",  # stock, but only as long as the line above is not given
        "systemReserved": reserved,
        # Restart back-off of at most 5 s (stock: 10 s, doubling to 5 min): scenarios kill containers on purpose, and a
        # back-off from an earlier run would be measured as slow recovery.
        "crashLoopBackOff": {"maxContainerRestartPeriod": "5s"},
        "featureGates": {"KubeletCrashLoopBackOffMax": True},  # off by default before 1.35
        "serializeImagePulls": False,
        "shutdownGracePeriod": "0s",
        "resolvConf": "/opt/holdfast/resolv.conf",
        "registryPullQPS": 0,
        "registryBurst": 0,
        "kubeAPIQPS": 50,
        "kubeAPIBurst": 100,
    }


def join_settings(node: EmbeddedNode, first: EmbeddedNode, token: str, ca_hash: str) -> str:
    """Configuration of `kubeadm join` for a further node."""
    return yaml.safe_dump(
        {
            "apiVersion": "kubeadm.k8s.io/v1beta4",
            "kind": "JoinConfiguration",
            "discovery": {
                "bootstrapToken": {
                    "token": token,
                    "apiServerEndpoint": f"{first.address}:{API_PORT}",
                    "caCertHashes": [f"sha256:{ca_hash}"],
                }
            },
            "nodeRegistration": _registration(node),
        }
    )


def proxy_settings() -> str:
    """Configuration of kube-proxy, which runs beside the kubelet."""
    return yaml.safe_dump(
        {
            "apiVersion": "kubeproxy.config.k8s.io/v1alpha1",
            "kind": "KubeProxyConfiguration",
            "clientConnection": {"kubeconfig": "/etc/kubernetes/kubelet.conf"},
            "mode": "nftables",
            "clusterCIDR": POD_RANGE,
            "conntrack": {"maxPerCore": 0},  # the table's size is the host's matter
            "nftables": {"minSyncPeriod": "0s"},  # at once: endpoints of a dead instance must go quickly
        }
    )
