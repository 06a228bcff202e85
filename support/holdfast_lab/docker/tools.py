"""The command lines and settings with which kind and k3d create holdfast's cluster."""

from __future__ import annotations

import ipaddress
import os
import re
import secrets
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

import yaml

from holdfast.base.errors import ExitCode, Refusal
from holdfast_lab.cluster_settings import EVICT_AFTER_S, NOT_READY_AFTER_S, RESTART_SETTINGS

CLUSTER = "holdfast"
NODE_IMAGE_VARIABLE = "HOLDFAST_NODE_IMAGE"
POD_SUBNET_VARIABLE = "HOLDFAST_POD_SUBNET"
SERVICE_SUBNET_VARIABLE = "HOLDFAST_SERVICE_SUBNET"
# Detect a lost node and evict its pods as quickly as the embedded cluster does. The examples' time limits assume that.
_CONTROLLER_MANAGER_ARGS = {"node-monitor-grace-period": f"{NOT_READY_AFTER_S}s"}
_API_SERVER_ARGS = {f"default-{taint}-toleration-seconds": str(EVICT_AFTER_S) for taint in ("not-ready", "unreachable")}
_SINGLE_REPLICA_ARGS = {"leader-elect": "false"}  # an election would only kill a starved replica, and slow its restart
_KUBELET = {
    "kind": "KubeletConfiguration",
    "nodeLeaseDurationSeconds": NOT_READY_AFTER_S,  # the kubelet renews the Lease four times in this period
    "failCgroupV1": False,  # from 1.35 on, the kubelet would otherwise exit on a host with cgroup v1
}
_K3S_KUBELET_FILE = "/etc/holdfast-kubelet.yaml"
_K3S_KUBELET_ARGS = (
    f"config={_K3S_KUBELET_FILE}",  # the Lease has no flag
    # As in kind, a full host disk neither deletes images, which no registry has, nor evicts pods.
    "image-gc-high-threshold=100",
    "eviction-hard=memory.available<100Mi",
)
_REMOTE_API_PORTS = range(20000, 30000)  # below the NodePorts, and the ports of outgoing connections
_FIRST_MINOR_WITH_RESTART_SETTINGS = 32  # an older kubelet does not start with them


@dataclass(frozen=True)
class ClusterSettings:
    """What the user has chosen for a new cluster. An empty text means the tool's default."""

    node_image: str = ""
    pod_subnet: str = ""
    service_subnet: str = ""

    @classmethod
    def from_environment(cls) -> ClusterSettings:
        """Read the settings from their variables. Raises Refusal if a subnet is invalid."""
        pods, services = _read_subnet(POD_SUBNET_VARIABLE), _read_subnet(SERVICE_SUBNET_VARIABLE)
        if pods and services and ipaddress.IPv4Network(pods).overlaps(ipaddress.IPv4Network(services)):
            message = f"{POD_SUBNET_VARIABLE} ({pods}) and {SERVICE_SUBNET_VARIABLE} ({services}) overlap."
            raise Refusal(message, "Choose two separate subnets.", ExitCode.USAGE)
        return cls(os.environ.get(NODE_IMAGE_VARIABLE, "").strip(), pods, services)


def _read_subnet(variable: str) -> str:
    text = os.environ.get(variable, "").strip()
    if not text:
        return ""
    remedy = "Write an IPv4 subnet of /22 or larger, such as 10.200.0.0/16."
    try:
        subnet = ipaddress.IPv4Network(text)
    except ValueError as error:
        raise Refusal(f"{variable} is not a subnet: {error}.", remedy, ExitCode.USAGE) from error
    if subnet.prefixlen > 22:  # each node's pods get a /24
        raise Refusal(f"{variable} is too small: {subnet}.", remedy, ExitCode.USAGE)
    return str(subnet)


@dataclass(frozen=True)
class ClusterTool:
    """The command lines of kind or k3d."""

    name: str
    label: str  # the Docker label that holds the cluster's name on each node container
    control_plane_node: str  # the name of the control plane node
    # (number of nodes, address of the API server, settings) -> (arguments, stdin)
    create: Callable[[int, str, ClusterSettings], tuple[Sequence[str], str]]
    kubeconfig: Sequence[str]
    load: Sequence[str]  # the archive's path is appended
    delete: Sequence[str]


def _kind_create_command(nodes: int, api_address: str, chosen: ClusterSettings) -> tuple[Sequence[str], str]:
    """Return the arguments and stdin for `kind create cluster`. The control plane node also runs workloads."""
    # kind removes the taint itself only in a single-node cluster, and fails there if the taint is missing.
    untainted = yaml.safe_dump({"kind": "InitConfiguration", "nodeRegistration": {"taints": []}})
    control_plane = {"role": "control-plane", "kubeadmConfigPatches": [untainted] if nodes > 1 else []}
    # Without an apiVersion, kind converts the maps for a kubeadm that wants lists.
    components = {
        "kind": "ClusterConfiguration",
        "apiServer": {"extraArgs": _API_SERVER_ARGS},
        "controllerManager": {"extraArgs": _CONTROLLER_MANAGER_ARGS | _SINGLE_REPLICA_ARGS},
        "scheduler": {"extraArgs": _SINGLE_REPLICA_ARGS},
    }
    networking: dict[str, object] = {
        "apiServerAddress": api_address,
        "podSubnet": chosen.pod_subnet,
        "serviceSubnet": chosen.service_subnet,
    }
    if not ipaddress.ip_address(api_address).is_loopback:
        # kind would look for a free port by listening on that address, which belongs to the daemon's machine.
        networking["apiServerPort"] = secrets.choice(_REMOTE_API_PORTS)
    settings = {
        "kind": "Cluster",
        "apiVersion": "kind.x-k8s.io/v1alpha4",
        "nodes": [control_plane, *({"role": "worker"} for _ in range(nodes - 1))],
        "networking": networking,
        "kubeadmConfigPatches": [yaml.safe_dump(components), yaml.safe_dump(_kind_kubelet_patch(chosen.node_image))],
    }
    return ["create", "cluster", "--name", CLUSTER, *_image_option(chosen), "--config", "-"], yaml.safe_dump(settings)


def _kind_kubelet_patch(node_image: str) -> dict[str, Any]:
    version = re.search(r":v?1\.(\d+)", node_image)
    is_old = version and int(version[1]) < _FIRST_MINOR_WITH_RESTART_SETTINGS
    return _KUBELET if is_old else _KUBELET | RESTART_SETTINGS


def _k3d_create_command(nodes: int, api_address: str, chosen: ClusterSettings) -> tuple[Sequence[str], str]:
    """Return the arguments and stdin for `k3d cluster create`, disabling k3s add-ons that conflict with ours."""
    arguments = ["cluster", "create", CLUSTER, "--servers", "1", "--agents", str(nodes - 1), *_image_option(chosen)]
    # Keep the control plane's address stable when all nodes restart, and put no load balancer in front of it.
    arguments += ["--subnet", "auto", "--no-lb", "--kubeconfig-update-default=false"]
    arguments += ["--api-port", f"{api_address}:random"]  # k3d's default is every interface
    flags = [f"--disable={name}" for name in ("traefik", "servicelb", "metrics-server")]
    flags += [f"--kube-apiserver-arg={name}={value}" for name, value in _API_SERVER_ARGS.items()]
    flags += [f"--kube-controller-manager-arg={name}={value}" for name, value in _CONTROLLER_MANAGER_ARGS.items()]
    if chosen.pod_subnet:
        flags.append(f"--cluster-cidr={chosen.pod_subnet}")
    if chosen.service_subnet:
        flags.append(f"--service-cidr={chosen.service_subnet}")
    for flag in flags:
        arguments += ["--k3s-arg", f"{flag}@server:0"]
    for setting in _K3S_KUBELET_ARGS:
        arguments += ["--k3s-arg", f"--kubelet-arg={setting}@all"]
    kubelet = yaml.safe_dump({"apiVersion": "kubelet.config.k8s.io/v1beta1", **_KUBELET})
    files = [{"source": kubelet, "destination": _K3S_KUBELET_FILE, "nodeFilters": ["all"]}]
    settings = {"apiVersion": "k3d.io/v1alpha5", "kind": "Simple", "files": files}
    return [*arguments, "--config", "-"], yaml.safe_dump(settings)


def _image_option(chosen: ClusterSettings) -> list[str]:
    return ["--image", chosen.node_image] if chosen.node_image else []


K3D = ClusterTool(
    "k3d",
    label="k3d.cluster",
    control_plane_node=f"k3d-{CLUSTER}-server-0",
    create=_k3d_create_command,
    kubeconfig=("kubeconfig", "get", CLUSTER),
    load=("image", "import", "--cluster", CLUSTER),
    delete=("cluster", "delete", CLUSTER),
)
KIND = ClusterTool(
    "kind",
    label="io.x-k8s.kind.cluster",
    control_plane_node=f"{CLUSTER}-control-plane",
    create=_kind_create_command,
    kubeconfig=("get", "kubeconfig", "--name", CLUSTER),
    load=("load", "image-archive", "--name", CLUSTER),
    delete=("delete", "cluster", "--name", CLUSTER),
)
CLUSTER_TOOLS = {tool.name: tool for tool in (KIND, K3D)}
