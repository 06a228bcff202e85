"""Stands in for kindnetd on a node: writes the CNI configuration, masquerades, and routes to the other nodes' pods.

This runs in the image that `preloaded.Containerfile` builds, beside holdfast's policy agent and its API client.
"""

from __future__ import annotations

import http.client
import json
import logging
import os
import subprocess
import time
from pathlib import Path
from typing import Any

from netpol.api import ApiConnection  # type: ignore[import-not-found]

_CNI_CONFIG = Path("/etc/cni/net.d/10-kindnet.conflist")
_POLL_INTERVAL_S = 2


def masquerade(pod_subnet: str) -> None:
    """Give traffic from pods to anything but pods and this node the node's address."""
    rules = f"""
        add table ip kindnet
        delete table ip kindnet
        table ip kindnet {{
            chain postrouting {{
                type nat hook postrouting priority srcnat + 1;
                ip saddr {pod_subnet} ip daddr != {pod_subnet} fib daddr type != local masquerade
            }}
        }}
    """
    subprocess.run(["nft", "--file", "-"], input=rules, text=True, check=True)


def write_cni_config(pod_range: str) -> None:
    """Write the CNI configuration for this node's pods, if it has changed."""
    ipam = {
        "type": "host-local",
        "dataDir": "/run/cni-ipam-state",
        "routes": [{"dst": "0.0.0.0/0"}],
        "ranges": [[{"subnet": pod_range}]],
    }
    plugins = [
        {"type": "ptp", "ipMasq": False, "ipam": ipam},
        {"type": "portmap", "capabilities": {"portMappings": True}},
    ]
    config = json.dumps({"cniVersion": "0.3.1", "name": "kindnet", "plugins": plugins})
    if not _CNI_CONFIG.exists() or _CNI_CONFIG.read_text() != config:
        unfinished = _CNI_CONFIG.with_suffix(".temp")
        unfinished.write_text(config)
        unfinished.replace(_CNI_CONFIG)


def sync(nodes: list[dict[str, Any]]) -> None:
    """Configure this node for the nodes' current addresses, which can change when they are restarted."""
    routes = []
    for node in nodes:
        pod_range = node["spec"].get("podCIDR")
        addresses = {entry["type"]: entry["address"] for entry in node["status"].get("addresses", [])}
        if not pod_range or "InternalIP" not in addresses:
            continue
        if addresses["Hostname"] == os.uname().nodename:
            write_cni_config(pod_range)
        else:
            routes.append(f"route replace {pod_range} via {addresses['InternalIP']}\n")
    subprocess.run(["ip", "-force", "-batch", "-"], input="".join(routes), text=True, check=True)


def main() -> None:
    """Poll the nodes forever, at the control plane's own address, which works before kube-proxy does."""
    host, _, port = os.environ["CONTROL_PLANE_ENDPOINT"].rpartition(":")
    os.environ.update(KUBERNETES_SERVICE_HOST=host, KUBERNETES_SERVICE_PORT=port)
    masquerade(os.environ["POD_SUBNET"])
    while True:
        try:
            with ApiConnection() as connection:
                sync(json.load(connection.get("/api/v1/nodes", {}))["items"])
        except (OSError, http.client.HTTPException, subprocess.CalledProcessError) as error:
            logging.warning("%s: %s", type(error).__name__, error)
        time.sleep(_POLL_INTERVAL_S)


if __name__ == "__main__":
    main()
