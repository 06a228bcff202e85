"""Kills or restarts a website's background workers, and records which jobs were running at that moment."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.web.jobs.watch import BackgroundJob, JobTracker, background_settings
from holdfast.checks.workloads import rollout
from holdfast.facts.caveats import attach_caveat
from holdfast.faults import means
from holdfast.faults.crashes.sigkill import KILLED
from holdfast.kube import Json
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod, PodLoss, Workload
from holdfast.scenario.world import World
lazy from holdfast.scenario.injection.injector import injector, warm_up

_JOB_START_MARGIN_S = 3.0  # beyond the pause between two jobs, until the next one runs
_REPLACED_S = 300.0  # until the last old pod of a release is gone


def _workers(system: Installation) -> Sequence[str]:
    return background_settings(system).workers


KILL = Hit(means.KILL, Whom.ALL, _workers)
RELEASE = Hit(means.RELEASE, Whom.WORKLOAD, _workers, rollout.ROLLBACK_S)


@dataclass(slots=True)
class WorkerInterruption:
    """The jobs and workers that a fault has interrupted."""

    ended_at: float = 0.0  # when the last affected worker was gone, on holdfast's clock
    interrupted_jobs: list[BackgroundJob] = field(default_factory=list)  # those that were running when a worker was hit
    killed_after_grace: dict[str, int] = field(default_factory=dict)  # pod name -> its grace period in seconds


@dataclass(slots=True)
class _RunningJobsMarker:
    """Records which jobs are running at a fault. The injector calls `mark` just before and just after injecting."""

    jobs: JobTracker
    running: list[BackgroundJob] = field(default_factory=list)
    marks: list[float] = field(default_factory=list)

    def mark(self, name: str) -> float:
        """Return the time of this call. The first call waits for a job to start, and the second checks for results."""
        del name
        self.marks.append(SYSTEM_CLOCK.now())
        if len(self.marks) > 1:
            self.jobs.poll(self.running)
        else:
            self._await_new_job()
        return self.marks[-1]

    def _await_new_job(self) -> None:
        """Wait until a new job starts, because it will then still be running when the fault is injected."""
        self.jobs.poll()
        self.running = earlier = self.jobs.running(self.jobs.pending)

        def has_begun() -> bool:
            self.running = self.jobs.running(self.jobs.pending)
            return any(job not in earlier for job in self.running)

        self.jobs.poll_until(has_begun, self.jobs.background.every_s + _JOB_START_MARGIN_S)


def kill_workers(world: World) -> WorkerInterruption:
    """Kill all workers at once, because a website seldom reveals which of them is running a job."""
    jobs, system = world.things.get(JobTracker), world.installation
    warm_up(world)
    workers = [system.the(Workload, name) for name in jobs.background.workers]
    targets = [worker.fault_target(worker.ready_pods()) for worker in workers]
    pods: list[Pod] = []
    for target in targets:
        pods.extend(target.pods)
    fault = system.platform.faults.lose_all(targets, PodLoss.KILL)
    marker = _RunningJobsMarker(jobs)
    injector(world).inject_once(fault, pods, [marker, jobs.traffic.run])
    return WorkerInterruption(SYSTEM_CLOCK.now(), [job for job in marker.running if job.undone >= marker.marks[-1]])


def restart_workers(world: World) -> WorkerInterruption:
    """Do a rolling restart of each worker workload, and wait until its old pods are gone."""
    jobs, interruption = world.things.get(JobTracker), WorkerInterruption()
    for name in jobs.background.workers:
        marker = _RunningJobsMarker(jobs)
        restart = rollout.restart(world, name, [marker])
        world.things.put(restart)
        _TerminationWatcher(jobs, name, restart.old, marker.running, interruption).wait()
    if not all(job.worker for job in interruption.interrupted_jobs):
        attach_caveat(
            "A job was running when an old worker was told to stop, but perhaps in another worker: "
            "to be sure, have the `running` action `keep` a value `worker` that contains the pod's name."
        )
    interruption.ended_at = SYSTEM_CLOCK.now()
    return interruption


@dataclass(slots=True)
class _TerminationWatcher:
    """Watches a workload's old pods terminate, and records which jobs each was running."""

    jobs: JobTracker
    workload: str
    old: Sequence[Pod]
    running: list[BackgroundJob]  # at the last poll
    interruption: WorkerInterruption
    # Each terminating pod's metadata when first seen, by UID. The kubelet shortens the grace period in later versions.
    leaving: dict[str, Json] = field(default_factory=dict)

    def wait(self) -> None:
        """Follow the jobs until all old pods are gone. Raise Unknown on timeout."""
        if not self.jobs.poll_until(self._poll_old_pods, _REPLACED_S):
            state = rollout.read_rollout(self.jobs.world.installation, self.workload)
            headline = f"The old workers were not replaced within {_REPLACED_S:g} s."
            raise Unknown(Explanation(headline, observations=[str(state)]))

    def _poll_old_pods(self) -> bool:
        """Record interrupted jobs and exceeded grace periods. Return whether all old pods are gone."""
        system = self.jobs.world.installation
        now = system.cluster.now()
        bodies = {body["metadata"]["uid"]: body for body in system.parts.pod_objects(self.workload)}
        for pod in self.old:
            body = bodies.get(pod.uid)
            if pod.uid not in self.leaving and (body is None or "deletionTimestamp" in body["metadata"]):
                self.leaving[pod.uid] = body["metadata"] if body else {}
                self._record_interrupted_jobs(pod)
            container = system.profile.entry(self.workload).container
            if body and (first := self.leaving.get(pod.uid)) and _exceeded_grace_period(body, container, first, now):
                self.interruption.killed_after_grace[pod.name] = int(first["deletionGracePeriodSeconds"])
        self.running = self.jobs.running(self.jobs.pending) if len(self.leaving) < len(self.old) else []
        return bodies.keys().isdisjoint(pod.uid for pod in self.old)

    def _record_interrupted_jobs(self, pod: Pod) -> None:
        """Record the jobs that this terminating pod is running, and unfinished ones that it may have been running."""
        since, earlier = SYSTEM_CLOCK.now(), [job for job in self.running if not job.worker or _runs_in_pod(job, pod)]
        interrupted = [job for job in self.jobs.running(self.jobs.pending) if _runs_in_pod(job, pod)]
        self.jobs.poll(earlier)
        interrupted += [job for job in earlier if job.undone >= since and job not in interrupted]
        self.interruption.interrupted_jobs += [
            job for job in interrupted if job not in self.interruption.interrupted_jobs
        ]


def _runs_in_pod(job: BackgroundJob, pod: Pod) -> bool:
    """Return whether the job's worker contains the pod's whole name, so that worker-1 does not match worker-10."""
    return bool(re.search(rf"{re.escape(pod.name)}(?![a-z0-9])", job.worker))


def _exceeded_grace_period(body: Json, container: str, first_metadata: Json, now: datetime) -> bool:
    """Return whether a terminating pod's container outlasted its grace period.

    The exit code of SIGKILL is visible only briefly, so a container that still runs after its deadline counts too.
    """
    statuses = body.get("status", {}).get("containerStatuses", [])
    states = [status.get("state", {}) for status in statuses if container in ("", status["name"])]
    overdue = now >= datetime.fromisoformat(first_metadata["deletionTimestamp"])
    for state in states:
        termination = state.get("terminated", {})
        if termination.get("exitCode") == KILLED and termination.get("reason") != "OOMKilled":
            return True
    return overdue and any("running" in state for state in states)
