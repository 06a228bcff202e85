"""The section `observer` of a profile: the image and settings of holdfast's own pods."""

from __future__ import annotations

from typing import Any

from pydantic import Field, PositiveInt

from holdfast.profiles.section import Section
from holdfast.profiles.values import NameOrEmpty

OWN_IMAGE = "localhost/holdfast/observer:1"  # in the clusters that holdfast makes
PUBLIC_IMAGE = "docker.io/library/python:3.15.1-trixie"  # in all others; the slim one has no libpq


class ObserverSection(Section):
    """The image and settings of holdfast's own pods, which probe from inside the cluster and revert faults."""

    image: str = ""
    """an image with Python 3.11 or later and libpq. The default is `python:3.15.1-trixie`, or the image that
    `holdfast up` has loaded"""
    pull_secret: NameOrEmpty = ""
    """the image pull Secret in the namespace `holdfast`, if the registry is private"""
    user: int = Field(default=10001, ge=0)
    """the user and group id of these pods. With 0, the cluster assigns them, which is the default on OpenShift"""
    load_per_pod: PositiveInt = 500
    """the maximum requests per second of one load pod. More load is split over several pods"""

    def image_pull_secrets(self) -> dict[str, list[dict[str, str]]]:
        """Return the `imagePullSecrets` field of a pod spec, or an empty dict if no Secret is set."""
        return {"imagePullSecrets": [{"name": self.pull_secret}]} if self.pull_secret else {}

    @property
    def image_or_default(self) -> str:
        """The image for holdfast's own pods."""
        return self.image or OWN_IMAGE

    def security_context(self, *, volumes: bool = False) -> dict[str, Any]:
        """Return a pod securityContext that meets the Pod Security Standard `restricted`.

        Pass `volumes` if the pod writes to a volume, to set `fsGroup`.
        """
        keys = ["runAsUser", "runAsGroup"] if self.user else []
        if self.user and volumes:
            keys.append("fsGroup")
        return {"runAsNonRoot": True, **dict.fromkeys(keys, self.user), "seccompProfile": {"type": "RuntimeDefault"}}
