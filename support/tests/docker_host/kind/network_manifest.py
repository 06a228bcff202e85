"""The manifest of the nodes' network plugin: kind's own for kindnet, plus holdfast's policy agent."""

from __future__ import annotations

from pathlib import Path

import yaml

import holdfast_lab

_EMBEDDED = Path(holdfast_lab.__file__).parent / "embedded"
POLICY_AGENT = _EMBEDDED / "netpol"
_RESOURCES = "        resources:\n"
# Older node images have these limits, so holdfast has to deal with them.
_OLD_LIMITS = '          limits: {cpu: "100m", memory: "50Mi"}\n'


def render(kindnet_template: str, kindnetd_image: str) -> str:
    """Return the template that kind fills in and applies. It is not valid YAML before that."""
    before, after = kindnet_template.split(_RESOURCES)
    policy_agent = list(yaml.safe_load_all((_EMBEDDED / "manifests" / "network-policies.yaml").read_text()))
    (daemon_set,) = (manifest for manifest in policy_agent if manifest["kind"] == "DaemonSet")
    pod = daemon_set["spec"]["template"]["spec"]
    (container,) = pod["containers"]
    container["image"] = kindnetd_image
    del pod["volumes"], container["volumeMounts"]  # the code is in the image
    return before + _RESOURCES + _OLD_LIMITS + after + yaml.safe_dump_all(policy_agent)
