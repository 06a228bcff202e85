"""Reads how far a Rollout of Argo Rollouts has come. Its pods do not show an analysis, a pause or an abort."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import replace

from holdfast.base.english import counted
from holdfast.kube.kinds import Json
from holdfast.watch.changes.states import NOT_OBSERVED, Owner, Progress, WorkloadState, workload_state

ROLLOUT = "Rollout"
_NO_TEMPLATE: Json = {"spec": {"containers": []}}
# The controller appends the cause to this message, unless somebody has asked for the abort.
_ABORT_WITHOUT_CAUSE = re.compile(r"aborted update to revision \d+$")


def rollout_state(rollout: Json, workloads: Mapping[Owner, Json]) -> WorkloadState:
    """Return the state of a Rollout. One of the namespace's `workloads` may hold its pod template."""
    spec, status = rollout["spec"], rollout.get("status", {})
    is_observed = _has_observed(status.get("observedGeneration"), rollout)
    template = spec.get("template", _NO_TEMPLATE)
    if reference := spec.get("workloadRef"):
        template = _NO_TEMPLATE
        if source := workloads.get(Owner(reference.get("kind", ""), reference.get("name", ""))):
            template = source["spec"]["template"]
            is_observed = is_observed and _has_observed(status.get("workloadObservedGeneration"), source)
    # Its counters have the names of a Deployment's, but its other status fields differ.
    counters = {name: status.get(name, 0) for name in ("updatedReplicas", "availableReplicas")}
    state = workload_state(ROLLOUT, {**rollout, "spec": {**spec, "template": template}, "status": counters})
    return replace(state, progress=_progress(rollout, state.desired) if is_observed else NOT_OBSERVED)


def _has_observed(observed_generation: str | None, body: Json) -> bool:
    return observed_generation == str(body["metadata"]["generation"])


def _progress(rollout: Json, desired: int) -> Progress:
    spec, status = rollout["spec"], rollout["status"]
    phase, message = status.get("phase", "Progressing"), status.get("message", "")
    if status.get("abort") and phase == "Degraded":
        new_pods = status.get("updatedReplicas", 0)
        return Progress(
            f"{counted(new_pods, 'pod')} of the aborted version left" if new_pods else "",
            failure=message.removeprefix("RolloutAborted: "),
            is_called_off=bool(_ABORT_WITHOUT_CAUSE.search(message)),
        )
    if phase == "Healthy":  # after a switch of the traffic, the old pods stay for `scaleDownDelaySeconds`
        surplus = status.get("replicas", 0) - desired
        return Progress(f"{counted(surplus, 'old pod')} left" if surplus > 0 else "")

    steps = (spec.get("strategy", {}).get("canary") or {}).get("steps") or []
    step = status.get("currentStepIndex", 0) + 1
    position = f" at step {step} of {len(steps)}" if step <= len(steps) else ""
    # A pause between two steps is not stuck: a timer, a person or another tool may promote the release.
    is_stuck = phase == "Degraded" or bool(spec.get("paused"))
    return Progress(f"it is {phase.lower()}{position} ({message})", is_stuck)
