"""What the strategy of a Deployment allows during a rollout."""

from __future__ import annotations

import math
from collections.abc import Callable

from holdfast.kube.kinds import Json

_DEFAULT = "25%"  # of both maxSurge and maxUnavailable


def gap_in_rollout(body: Json) -> str:
    """The setting by which no replica has to be available during a rollout; empty when one always must."""
    strategy, replicas = body["spec"].get("strategy") or {}, int(body["spec"].get("replicas", 1))
    if strategy.get("type") == "Recreate":
        return "strategy Recreate"
    rolling = strategy.get("rollingUpdate") or {}
    surge, unavailable = rolling.get("maxSurge", _DEFAULT), rolling.get("maxUnavailable", _DEFAULT)
    missing = _pods(unavailable, replicas, math.floor)
    if 0 < replicas <= missing:
        return f"maxUnavailable: {unavailable} with replicas: {replicas}"
    # Where both come to 0, the controller takes maxUnavailable for 1.
    return f"maxSurge: {surge} with replicas: 1" if replicas == 1 and not _pods(surge, replicas, math.ceil) else ""


def _pods(setting: int | str, replicas: int, rounded: Callable[[float], int]) -> int:
    text = str(setting)
    return rounded(int(text[:-1]) * replicas / 100) if text.endswith("%") else int(text)
