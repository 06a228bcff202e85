"""Work in progress whose worker is lost."""

from __future__ import annotations

import json
import time
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from holdfast import Pod, ScenarioFaults, Unknown, Workload, World
from holdfast.plugin.faults import Fault, PodLoss
from holdfast_examples.jewelry_shop.binding.background.child_killed import ChildKilled
from holdfast_examples.jewelry_shop.binding.background.valuations import (
    WORKER,
    LostWorker,
    Valuation,
    progress,
    worker_named,
)
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of

_INSPECT = ["python3", "-m", "celery", "--app", "shop.jobs.app", "inspect", "active", "--json", "--timeout", "2"]
_INSPECT_S = 15.0  # seconds; the command starts the application first


def lose(world: World, what: str) -> Valuation:
    """The worker that is at the valuation, or only its working process, is killed without warning.

    Returns the valuation, which knows of it now. Raises Unknown when the work was finished before.
    """
    valuation, system, faults = world.things.get(Valuation), shop_of(world), ScenarioFaults(world)
    faults.prepare()
    pod = worker_named(system, progress(valuation))
    workers = system.the(Workload, WORKER)
    fault: Fault = workers.lost(pod, PodLoss.KILL)
    if what == "process":
        pid = working_process(_active(system, pod), pod.name, valuation.id)
        fault = ChildKilled(workers.place(pod), pid)
    before, at = progress(valuation), time.monotonic()
    faults.inject_once(fault, [pod])
    if before.status != "RUNNING" or before.worker != pod.name:
        raise Unknown(f"the valuation was not in progress any more when its worker was lost: {before}")
    return replace(valuation, lost=LostWorker(what, pod, at, before))


def _active(system: Shop, pod: Pod) -> Mapping[str, Any]:
    container = system.profile.entry(WORKER).container
    told = system.cluster.exec(system.namespace, pod.name, _INSPECT, container=container, within=_INSPECT_S)
    try:
        found: Mapping[str, Any] = json.loads(told.stdout)
    except ValueError as error:
        raise Unknown(f"the background workers do not tell what they work on: {told.stderr[-300:]}") from error
    return found


def working_process(active: Mapping[str, Any], pod: str, job: str) -> int:
    """The process of a worker that is at this work. Raises Unknown when there is none."""
    for name, tasks in active.items():
        for task in tasks:
            if name.partition("@")[2] == pod and job in task.get("args", []):
                return int(task["worker_pid"])
    raise Unknown(f"no process of {pod} is at work on the valuation")
