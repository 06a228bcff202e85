"""Kills the background worker that is running a stock valuation job."""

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
    fetch_progress,
    find_worker_pod,
)
from holdfast_examples.jewelry_shop.binding.shop import Shop, shop_of

_INSPECT = ["python3", "-m", "celery", "--app", "shop.jobs.app", "inspect", "active", "--json", "--timeout", "2"]
_INSPECT_S = 15.0  # the command has to load the application first


def kill_busy_worker(world: World, target: str) -> Valuation:
    """Send SIGKILL to the worker that is running the scenario's stock valuation job.

    `target` is "worker" for the whole pod, or "process" for only the child process that runs the job. Return a copy of
    the valuation that records the kill. Raise Unknown if the job was no longer running there.
    """
    valuation, system, faults = world.things.get(Valuation), shop_of(world), ScenarioFaults(world)
    faults.prepare()
    pod = find_worker_pod(system, fetch_progress(valuation))
    workers = system.the(Workload, WORKER)
    fault: Fault = workers.lost(pod, PodLoss.KILL)
    if target == "process":
        pid = find_job_pid(_inspect_active_tasks(system, pod), pod.name, valuation.id)
        fault = ChildKilled(workers.place(pod), pid)
    before, killed_at = fetch_progress(valuation), time.monotonic()
    faults.inject_once(fault, [pod])
    if before.status != "RUNNING" or before.worker != pod.name:
        raise Unknown(f"the valuation was no longer running when its worker was killed: {before}")
    return replace(valuation, lost=LostWorker(target, pod, killed_at, before))


def _inspect_active_tasks(system: Shop, pod: Pod) -> Mapping[str, Any]:
    """Run `celery inspect active` in the pod, and return the running tasks by worker name."""
    container = system.profile.entry(WORKER).container
    result = system.cluster.exec(system.namespace, pod.name, _INSPECT, container=container, within=_INSPECT_S)
    try:
        tasks_by_worker: Mapping[str, Any] = json.loads(result.stdout)
    except ValueError as error:
        raise Unknown(f"`celery inspect active` did not list the workers' tasks: {result.stderr[-300:]}") from error
    return tasks_by_worker


def find_job_pid(tasks_by_worker: Mapping[str, Any], pod: str, job_id: str) -> int:
    """Return the PID that runs the job in the pod, from Celery's active tasks. Raise Unknown if there is none."""
    for name, tasks in tasks_by_worker.items():
        for task in tasks:
            if name.partition("@")[2] == pod and job_id in task.get("args", []):
                return int(task["worker_pid"])
    raise Unknown(f"no process of {pod} is running the stock valuation job")
