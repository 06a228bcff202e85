"""Generates the configuration of kubeadm, the kubelet and kube-proxy."""

from __future__ import annotations

import os
from typing import Any

import yaml

from holdfast.base.limits import scale_timeout
from holdfast_lab.cluster_settings import EVICT_AFTER_S, NOT_READY_AFTER_S, RESTART_SETTINGS
from holdfast_lab.embedded import host
from holdfast_lab.embedded.layout import API_PORT, DNS_SERVICE, POD_RANGE, SERVICE_RANGE, EmbeddedNode

Document = dict[str, Any]

SOCKET = "unix:///run/containerd/containerd.sock"
# The CPU requests of the control plane's pods. Their node gets this much extra: with an equal share, it would have no
# room for the pods of a failed node.
_CONTROL_PLANE_MILLICORES = 220
_INGRESS_MILLICORES = 100  # Traefik requests this on every node, only to get a higher CPU weight
# CPU overcommit factor. All running systems request CPU while at most one is busy. With the add-ons and the observer,
# the five request almost 4000m. On two cores, that must leave one of three nodes room for the largest pod, of 250m.
_OVERCOMMIT = 2.25
# The API server's audit policy and log. The log is on the node's persistent /var/log.
_AUDIT_POLICY = "/opt/holdfast/audit.yaml"
_AUDIT_FOLDER = "/var/log/kubernetes"
_AUDIT_LOG = f"{_AUDIT_FOLDER}/audit.log"
_CREATE_IF_MISSING = "DirectoryOrCreate"
# The kubelet's garbage collector keeps only the newest stopped instance of a container, and counts one that is still
# starting as stopped. During a restart it can therefore delete the crashed one, with its `lastState` and its log.
# A minimum age since creation (default: 0 s) hides the starting instance from the collector.
# --minimum-container-ttl-duration is deprecated, but KubeletConfiguration has no field for it.
_MIN_CONTAINER_AGE = "1m"
# kubeadm's own default timeouts, in seconds.
_TIMEOUTS_S = {
    "controlPlaneComponentHealthCheck": 240,
    "kubeletHealthCheck": 240,
    "kubernetesAPICall": 60,
    "tlsBootstrap": 300,
    "discovery": 300,
}


def _extra_args(**values: str) -> list[dict[str, str]]:
    """Convert keyword arguments to kubeadm's `extraArgs` format, with dashes in place of underscores."""
    return [{"name": name.replace("_", "-"), "value": value} for name, value in values.items()]


def _registration(node: EmbeddedNode) -> Document:
    """Return the `nodeRegistration` section of a kubeadm configuration."""
    return {
        "name": node.name,
        "criSocket": SOCKET,
        "imagePullPolicy": "Never",
        "taints": [],  # with only three nodes, the control plane must run workloads too
        "kubeletExtraArgs": _extra_args(node_ip=node.address, minimum_container_ttl_duration=_MIN_CONTAINER_AGE),
    }


def _timeouts() -> dict[str, str]:
    """Return the `timeouts` section of a kubeadm configuration. HOLDFAST_PATIENCE can only lengthen them."""
    return {name: f"{max(seconds, scale_timeout(seconds)):.0f}s" for name, seconds in _TIMEOUTS_S.items()}


def init_settings(node: EmbeddedNode, token: str, kubernetes: str, etcd: str) -> str:
    """Return the YAML for `kubeadm init` on the first node. `kubernetes` and `etcd` are image tags."""
    init = {
        "apiVersion": "kubeadm.k8s.io/v1beta4",
        "kind": "InitConfiguration",
        "localAPIEndpoint": {"advertiseAddress": node.address, "bindPort": API_PORT},
        "bootstrapTokens": [
            {
                "token": token,
                "ttl": "0s",  # never expires: nodes may join at any time, and the cluster is unreachable from outside
                "groups": ["system:bootstrappers:kubeadm:default-node-token"],
                "usages": ["signing", "authentication"],
            }
        ],
        "nodeRegistration": _registration(node),
        "patches": {"directory": "/etc/kubernetes/patches"},
        "timeouts": _timeouts(),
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
            "extraArgs": _extra_args(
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
                {
                    "name": "audit-log",
                    "hostPath": _AUDIT_FOLDER,
                    "mountPath": _AUDIT_FOLDER,
                    "pathType": _CREATE_IF_MISSING,
                },
            ],
        },
        # Skip fsync, because other programs can stall the host's disk for a second. Writes stay in the host's page
        # cache, which survives the loss of any node (see node/volume.sh).
        "etcd": {"local": {"imageTag": etcd, "extraArgs": _extra_args(unsafe_no_fsync="true")}},
        # There is one replica of each. Leader election would only kill them under CPU pressure, and slow a restart.
        "controllerManager": {
            "extraArgs": _extra_args(node_monitor_grace_period=f"{NOT_READY_AFTER_S}s", leader_elect="false")
        },
        "scheduler": {"extraArgs": _extra_args(leader_elect="false")},
    }
    return yaml.safe_dump_all([init, cluster, kubelet_settings()])


def _system_reserved(nodes: int, extra_millicores: int = 0) -> dict[str, str]:
    """Return a node's `systemReserved`, which leaves only its share of the host's CPU and memory for pods."""
    millicores = (os.cpu_count() or 1) * 1000  # a core has 1000 millicores
    memory_mib = int(host.memory_gib() * 1024)
    share = min(
        millicores,
        (int(millicores * _OVERCOMMIT) - _CONTROL_PLANE_MILLICORES) // nodes + _INGRESS_MILLICORES + extra_millicores,
    )
    return {"cpu": f"{millicores - share}m", "memory": f"{memory_mib - memory_mib // nodes}Mi"}


def kubelet_patch(nodes: int) -> Document:
    """Return the kubelet patch that gives the control plane node extra CPU for the control plane's pods."""
    return {"systemReserved": _system_reserved(nodes, _CONTROL_PLANE_MILLICORES)}


def kubelet_settings(nodes: int = 1) -> Document:
    """Return the KubeletConfiguration for a cluster whose `nodes` nodes share the host equally."""
    reserved = _system_reserved(nodes)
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
        # Never evict for disk pressure, because the disk belongs to the host. The memory threshold is the default.
        "evictionHard": {
            "memory.available": "100Mi",
            "nodefs.available": "0%",
            "nodefs.inodesFree": "0%",
            "imagefs.available": "0%",
        },
        "nodeLeaseDurationSeconds": NOT_READY_AFTER_S,  # the kubelet renews the Lease four times in this period
        "nodeStatusUpdateFrequency": "4s",  # report status changes just as often
        "nodeStatusReportFrequency": "5m",  # the default, which setting the line above would otherwise override
        "systemReserved": reserved,
        **RESTART_SETTINGS,
        "serializeImagePulls": False,
        "shutdownGracePeriod": "0s",
        "resolvConf": "/opt/holdfast/resolv.conf",
        "registryPullQPS": 0,
        "registryBurst": 0,
        "kubeAPIQPS": 50,
        "kubeAPIBurst": 100,
    }


def join_settings(node: EmbeddedNode, first: EmbeddedNode, token: str, ca_hash: str) -> str:
    """Return the YAML for `kubeadm join`, which adds `node` to the cluster whose control plane is `first`."""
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
            "timeouts": _timeouts(),
        }
    )


def proxy_settings() -> str:
    """Return the YAML configuration of kube-proxy, which runs as a process on each node."""
    return yaml.safe_dump(
        {
            "apiVersion": "kubeproxy.config.k8s.io/v1alpha1",
            "kind": "KubeProxyConfiguration",
            "clientConnection": {"kubeconfig": "/etc/kubernetes/kubelet.conf"},
            "mode": "nftables",
            "clusterCIDR": POD_RANGE,
            "conntrack": {"maxPerCore": 0},  # leave the size of the host's conntrack table unchanged
            "nftables": {"minSyncPeriod": "0s"},  # remove a dead pod's endpoints without delay
        }
    )
