"""The shop's profile as a run has it: completed from the manifests of the reference system, without a cluster."""

from __future__ import annotations

from typing import Any

import yaml

from holdfast.base.paths import shipped_dir
from holdfast.kube import NotFound
from holdfast.profiles import load_profile
from holdfast.profiles.live import complete_from_cluster

_MANIFESTS = shipped_dir() / "support" / "holdfast_examples" / "jewelry_shop" / "manifests"
_RESOURCES = yaml.safe_load((_MANIFESTS / "kustomization.yaml").read_text(encoding="utf-8"))["resources"]
_BODIES = [
    body
    for file in sorted(_MANIFESTS.glob("*.yaml"))
    if file.name in _RESOURCES  # and no patch
    for body in yaml.load_all(file.read_text(encoding="utf-8"), yaml.CSafeLoader)
    if isinstance(body, dict)
]


class _ManifestCluster:
    """A read-only fake cluster that contains exactly the shop's manifests."""

    def get(self, kind: str, name: str, _: str) -> Any:
        """The workload of that name."""
        for body in _BODIES:
            if f"{str(body.get('kind')).lower()}s" == kind and body["metadata"]["name"] == name:
                return body
        raise NotFound(404, "NotFound", name)


SHOP = complete_from_cluster(load_profile("jewelry-shop"), _ManifestCluster())  # type: ignore[arg-type]
