"""Kills or releases the workers, and notes which jobs were running at that moment."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.web.jobs.watch import Job, Jobs, background_of
from holdfast.checks.workloads import rollout
from holdfast.faults import means
from holdfast.faults.crashes import PodsKilled
from holdfast.faults.crashes.sigkill import KILLED
from holdfast.kube import Json
from holdfast.report.caveats import attach_caveat
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.injection.injector import injector, warm_up
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.world import World

_FRESH_S = 3.0  # beyond the pause between two jobs, until the next one runs
_REPLACED_S = 300.0  # until the last old pod of a release is gone


def _workers(system: Installation) -> Sequence[str]:
    return background_of(system).workers


KILL = Hit(means.KILL, Whom.ALL, _workers)
RELEASE = Hit(means.RELEASE, Whom.WORKLOAD, _workers, rollout.ROLLBACK_S)


@dataclass(slots=True)
class Interruption:
    """What a fault of the workers has met."""

    over: float = 0.0  # on the suite's clock: when the last worker that it hit was gone
    met: list[Job] = field(default_factory=list)  # those that were running when a worker was hit
    out_of_grace: dict[str, int] = field(default_factory=dict)  # pod -> the grace period at whose end it was killed


@dataclass(slots=True)
class _Witness:
    """A marker: the first mark comes just before the injection, the second just after it."""

    jobs: Jobs
    running: list[Job] = field(default_factory=list)
    marks: list[float] = field(default_factory=list)

    def mark(self, name: str) -> float:
        del name
        self.marks.append(SYSTEM_CLOCK.now())
        if self.marks[1:]:
            self.jobs.look(self.running)
        else:
            self._await_fresh()
        return self.marks[-1]

    def _await_fresh(self) -> None:
        """A job that has only just begun is still running when the fault comes."""
        self.jobs.look()
        self.running = earlier = self.jobs.running(self.jobs.open)

        def has_begun() -> bool:
            self.running = self.jobs.running(self.jobs.open)
            return any(job not in earlier for job in self.running)

        self.jobs.follow(has_begun, self.jobs.background.every_s + _FRESH_S)


def kill(world: World) -> Interruption:
    """Kills every worker at once: a website seldom tells which of them has a job."""
    jobs, system = world.things.get(Jobs), world.installation
    warm_up(world)
    pods = [pod for name in jobs.background.workers for pod in system.parts.ready_pods(name)]
    witness = _Witness(jobs)
    injector(world).once(PodsKilled(system.namespace, [pod.name for pod in pods]), pods, [witness, jobs.traffic.run])
    return Interruption(SYSTEM_CLOCK.now(), [job for job in witness.running if job.undone >= witness.marks[-1]])


def release(world: World) -> Interruption:
    """Restarts each workload of workers as a rollout does, and waits until its old pods are gone."""
    jobs, found = world.things.get(Jobs), Interruption()
    for name in jobs.background.workers:
        witness = _Witness(jobs)
        world.things.put(made := rollout.restart(world, name, [witness]))
        _Departures(jobs, name, made.old, witness.running, found).wait()
    if not all(job.worker for job in found.met):
        attach_caveat(
            "A job was running when an old worker was told to stop, but perhaps in another worker: "
            "let the action `running` keep `worker`, with the name of the pod in it."
        )
    found.over = SYSTEM_CLOCK.now()
    return found


@dataclass(slots=True)
class _Departures:
    """The old pods of one workload, each from the moment at which it is told to stop."""

    jobs: Jobs
    workload: str
    old: Sequence[Pod]
    running: list[Job]  # at the last look
    found: Interruption
    leaving: dict[str, Json] = field(default_factory=dict)  # by UID, the first metadata: the kubelet shortens the rest

    def wait(self) -> None:
        """Follow the jobs until all old pods are gone. Raises Unknown on timeout."""
        if not self.jobs.follow(self._are_gone, _REPLACED_S):
            state = rollout.look_at(self.jobs.world.installation, self.workload)
            headline = f"The old workers were not replaced within {_REPLACED_S:g} s."
            raise Unknown(Explanation(headline, observations=[str(state)]))

    def _are_gone(self) -> bool:
        system = self.jobs.world.installation
        now = system.cluster.now()
        bodies = {body["metadata"]["uid"]: body for body in system.parts.bodies(self.workload)}
        for pod in self.old:
            body = bodies.get(pod.uid)
            if pod.uid not in self.leaving and (body is None or "deletionTimestamp" in body["metadata"]):
                self.leaving[pod.uid] = body["metadata"] if body else {}
                self._note_met(pod)
            container = system.profile.entry(self.workload).container
            if body and (first := self.leaving.get(pod.uid)) and _is_out_of_grace(body, container, first, now):
                self.found.out_of_grace[pod.name] = int(first["deletionGracePeriodSeconds"])
        self.running = self.jobs.running(self.jobs.open) if len(self.leaving) < len(self.old) else []
        return bodies.keys().isdisjoint(pod.uid for pod in self.old)

    def _note_met(self, pod: Pod) -> None:
        """Jobs that this very pod is doing now, and those that it may have had at the last look and are not done."""
        since, earlier = SYSTEM_CLOCK.now(), [job for job in self.running if not job.worker or _is_in(job, pod)]
        met = [job for job in self.jobs.running(self.jobs.open) if _is_in(job, pod)]
        self.jobs.look(earlier)
        met += [job for job in earlier if job.undone >= since and job not in met]
        self.found.met += [job for job in met if job not in self.found.met]


def _is_in(job: Job, pod: Pod) -> bool:
    """By the whole name: worker-1 is not worker-10."""
    return bool(re.search(rf"{re.escape(pod.name)}(?![a-z0-9])", job.worker))


def _is_out_of_grace(body: Json, container: str, first: Json, now: datetime) -> bool:
    """The exit code shows only for a moment. Without it: the container still ran when the grace period was over."""
    statuses = body.get("status", {}).get("containerStatuses", [])
    states = [one.get("state", {}) for one in statuses if container in ("", one["name"])]
    overdue = now >= datetime.fromisoformat(first["deletionTimestamp"])
    ends = (one.get("terminated", {}) for one in states)
    killed = any(one.get("exitCode") == KILLED and one.get("reason") != "OOMKilled" for one in ends)
    return killed or (overdue and any("running" in one for one in states))
