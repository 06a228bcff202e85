"""The live HPA and metrics settings, and the time budgets for scaling that follow from them."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast.checks.autoscaler.autoscaler import autoscaler_namespace
from holdfast.kube import Json, control_plane
from holdfast.kube.lookups import find
from holdfast.scenario.platform.installation import Installation
from holdfast.verdicts import recovery_budget
from holdfast.verdicts.recovery_budget import RecoveryBudget

_DEFAULT_WINDOW_S = 300.0  # default scale-down stabilization window
_DEFAULT_POLICY = {"type": "Percent", "value": 100, "periodSeconds": 15}  # Kubernetes' default for scale-down
_MAX_STEPS = 100  # more than any realistic scale-down takes


@dataclass(frozen=True, slots=True)
class ScalingSettings:
    """The settings that determine how fast the HPA scales, in seconds."""

    metrics_resolution: float
    period: float  # HPA sync period
    pod_ready: float
    start_delay: float
    window: float  # scale-down stabilization window
    scale_down_policies: Sequence[Json]
    disabled: bool  # scale-down is disabled
    exists: bool = True  # whether there is an HPA at all

    @property
    def metrics_lag(self) -> float:
        """The longest lag of the metrics behind the load."""
        return recovery_budget.KUBELET_S + self.metrics_resolution

    def scale_up_budget(self) -> RecoveryBudget:
        """Return how long a scale-up may take with these settings."""
        return recovery_budget.scale_up_budget(
            self.metrics_resolution, self.period, self.pod_ready, start_delay=self.start_delay
        )

    def scale_down_budget(self, size: int, smallest: int) -> RecoveryBudget:
        """Return how long a scale-down from `size` to `smallest` replicas may take with these settings."""
        step = max(float(policy["periodSeconds"]) for policy in self.scale_down_policies)
        return recovery_budget.scale_down_budget(
            self.window, self.steps(size, smallest), self.metrics_resolution, self.period, period=step
        )

    def steps(self, size: int, smallest: int) -> int:
        """Count the HPA's steps from `size` down to `smallest` replicas. It uses the most permissive policy."""
        taken = 0
        while size > smallest and taken < _MAX_STEPS:
            size -= max(1, *(_max_pods_removed(policy, size) for policy in self.scale_down_policies))
            taken += 1
        return taken

    def scale_down_blockers(self) -> list[str]:
        """Return a message if the HPA is missing or has scale-down disabled, and otherwise an empty list."""
        if not self.exists:
            return ["there is no HPA"]
        return ["scale-down is switched off in the HPA (selectPolicy Disabled)"] if self.disabled else []


def _max_pods_removed(policy: Json, size: int) -> int:
    """Return how many of `size` pods an HPA's scale-down policy may remove in one period."""
    value = int(policy["value"])
    return value if policy["type"] == "Pods" else size * value // 100  # percent


def read_settings(system: Installation) -> ScalingSettings:
    """Read the scaling settings from the cluster. Use Kubernetes' defaults if there is no HPA."""
    autoscaler, platform = system.profile.autoscaler, system.profile.cluster.times
    spec = find(system.cluster, "horizontalpodautoscalers", autoscaler.name, autoscaler_namespace(system.profile)).get(
        "spec", {}
    )
    down = spec.get("behavior", {}).get("scaleDown", {})
    return ScalingSettings(
        metrics_resolution=control_plane.metrics_resolution(system.cluster, platform.metrics_s),
        period=control_plane.autoscaler_period(system.cluster, platform.autoscaler_s),
        pod_ready=platform.pod_ready_s,
        start_delay=system.clients().start_delay,
        window=float(down.get("stabilizationWindowSeconds", _DEFAULT_WINDOW_S)),
        scale_down_policies=down.get("policies") or [_DEFAULT_POLICY],
        disabled=down.get("selectPolicy") == "Disabled",
        exists=bool(spec),
    )
