"""The section `observer` of a profile: where the suite's own pods come from."""

from __future__ import annotations

from typing import Any

from pydantic import Field, PositiveInt

from holdfast.profiles.section import Section
from holdfast.profiles.values import NameOrEmpty

OWN_IMAGE = "holdfast/observer:1"  # in the clusters that holdfast makes
PUBLIC_IMAGE = "docker.io/library/python:3.11"  # in all others; the slim one has no libpq


class Source(Section):
    """holdfast's own pods: they probe from inside the cluster, and revert faults."""

    image: str = ""
    """an image with Python 3.11 or later and libpq; empty: `python:3.11`, or what `holdfast up` has brought"""
    pull_secret: NameOrEmpty = ""
    """the image pull Secret in the namespace `holdfast`; empty: the registry is public"""
    user: int = Field(default=10001, ge=0)
    """the user and group id of these pods; 0: the cluster assigns them, which is the default on OpenShift"""
    load_per_pod: PositiveInt = 500
    """requests a second that one pod makes at most; more load is split over several"""

    def opening(self) -> dict[str, list[dict[str, str]]]:
        """The `imagePullSecrets` of a pod spec; empty without a Secret."""
        return {"imagePullSecrets": [{"name": self.pull_secret}]} if self.pull_secret else {}

    def security(self, *, volumes: bool = False) -> dict[str, Any]:
        """A pod's securityContext for the Pod Security Standard `restricted`. `volumes`: it writes to one."""
        keys = ("runAsUser", "runAsGroup", *(["fsGroup"] if volumes else [])) if self.user else ()
        return {"runAsNonRoot": True, **dict.fromkeys(keys, self.user), "seccompProfile": {"type": "RuntimeDefault"}}
