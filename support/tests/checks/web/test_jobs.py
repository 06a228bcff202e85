"""Background jobs are tracked through a fault of their workers, with a fake queue and clock."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from math import inf

import pytest

from holdfast.base.errors import Broken, Unknown
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.web.jobs import interruption, verdict, watch
from holdfast.journeys import write_estimates
from holdfast.profiles import load_profile
from holdfast.profiles.actions import Action
from holdfast.profiles.background import Background
from holdfast.scenario.world import Things
from support.tests.controls.control import fake
from support.tests.explained import raises_explained

EPOCH = datetime(2030, 1, 1, tzinfo=UTC)
LIMIT = 60.0


@dataclass
class Queue:
    """Job n is accepted at second n, and runs at once in the pod `old`."""

    takes: float = 4.0
    again_after: float = 15.0  # until a job that has died with its worker begins anew
    grace: int = 20
    worker: str = "old"  # as the website tells it
    unreadable_from: float = inf
    paged: bool = False
    ignores_sigterm: bool = False  # whether the pod takes jobs until SIGKILL
    now: float = 10.0
    stopped: float = inf
    killed: float = inf
    sigterm_at: float = inf
    caveats: list[str] = field(default_factory=list)

    def begins(self, job):
        taken = job < min(self.killed, inf if self.ignores_sigterm else self.sigterm_at)
        return job + self.again_after if taken and self.killed < job + self.takes else job

    def writes(self, _):
        numbers = range(int(min(self.now, self.stopped)) + 1)
        return [(fake(outcome="ok", seq=n, end=n), {"session": {"values": {"id": n}}}) for n in numbers]

    def count_copies(self, sessions):
        if self.now >= self.unreadable_from:
            raise Unknown("status 503")
        return [(int(self.now >= self.begins(session["values"]["id"]) + self.takes), True) for session in sessions]

    def run_in_sessions(self, _, sessions, *__, **___):
        runs = (0 <= self.now - self.begins(session["values"]["id"]) < self.takes for session in sessions)
        return [fake(step=-1 if is_running else 0, values={"worker": self.worker}) for is_running in runs]

    def rule_out_pagination(self, missing):
        if missing and self.paged:
            raise Unknown(f"{missing[0]} may be on another page")

    def sleep(self, seconds):
        self.now += seconds

    def stop_all(self):
        self.stopped = min(self.stopped, self.now)

    def inject(self, markers, kill_after):
        for marker in markers:
            marker.mark("before")
        self.now += 0.4
        self.killed = self.now + kill_after
        self.now += 0.1
        for marker in markers:
            marker.mark("after")

    def restart(self, _, __, markers):
        self.inject(markers, 2 + self.grace)
        self.sigterm_at = self.killed - self.grace
        return fake(old=[fake(name="old", uid="u")])

    def pod_objects(self, _):
        """The exit code is never seen, and the status lags a second."""
        if self.now > min(self.killed, inf if self.ignores_sigterm else self.sigterm_at + self.takes) + 1:
            return []
        until = (EPOCH + timedelta(seconds=int(min(self.killed, 1e6)))).isoformat()
        leaving = (
            {"deletionTimestamp": until, "deletionGracePeriodSeconds": self.grace} if self.now > self.sigterm_at else {}
        )
        status = {"containerStatuses": [{"name": "worker", "state": {"running": {}}}]}
        return [{"metadata": {"uid": "u", **leaving}, "status": status}]


@pytest.fixture
def world_of(monkeypatch):
    def make(queue):
        monkeypatch.setattr(SYSTEM_CLOCK, "now", lambda: queue.now)
        monkeypatch.setattr(SYSTEM_CLOCK, "sleep", queue.sleep)
        monkeypatch.setattr(interruption, "warm_up", lambda _: None)
        killer = fake(inject_once=lambda _, __, markers: queue.inject(markers, 0))
        monkeypatch.setattr(interruption, "injector", lambda _: killer)
        monkeypatch.setattr(interruption.rollout, "restart", queue.restart)
        for module in (interruption, verdict, watch):
            monkeypatch.setattr(module, "attach_caveat", queue.caveats.append)
        system = fake(
            namespace="x",
            the=lambda *_: fake(ready_pods=lambda: [fake(name="old")], fault_target=lambda pods: fake(pods=pods)),
            platform=fake(faults=fake(lose_all=lambda *_: None)),
            parts=fake(ready_pods=lambda _: [fake(name="old")], pod_objects=queue.pod_objects),
            cluster=fake(now=lambda: EPOCH + timedelta(seconds=queue.now)),
            profile=fake(entry=lambda _: fake(container=""), namespace_of=lambda _: "shop"),
        )
        world = fake(things=Things(), installation=system, suite=fake(check_lease=lambda: None))
        customer = fake(
            actions={"runs": Action(get="/{id}")},
            name="customer",
            build_payload=list,
            run_in_sessions=queue.run_in_sessions,
        )
        traffic = fake(writes=queue.writes, records={0: queue}, customer=customer, stop_all=queue.stop_all)
        traffic.run, traffic.visibility_timeout_s, traffic.ledger = fake(to_suite_time=float, mark=str), 10.0, "hf12"
        traffic.rule_out_pagination = queue.rule_out_pagination
        world.things.put(watch.JobTracker(world, traffic, Background(workers=["worker"], running="runs")))
        return world

    return make


def inject_and_judge(world, fault):
    world.things.put(interrupted := fault(world))
    verdict.assert_jobs_done(world, LIMIT)
    return interrupted


@pytest.mark.parametrize("fault", [interruption.kill_workers, interruption.restart_workers])
def test_jobs_that_are_done_in_time_are_watched_for_the_whole_limit(world_of, fault):
    interrupted = inject_and_judge(world_of(queue := Queue()), fault)
    assert (bool(interrupted.interrupted_jobs), interrupted.killed_after_grace, queue.caveats) == (True, {}, [])
    assert queue.stopped < interrupted.ended_at + 5 < interrupted.ended_at + LIMIT <= queue.now


def test_jobs_that_die_with_their_worker_break_the_promise(world_of):
    with pytest.raises(Broken) as raised:
        inject_and_judge(world_of(Queue(again_after=inf)), interruption.kill_workers)
    explanation = raised.value.explanation
    assert "4 of them" in explanation.headline
    assert "60 s" in explanation.headline
    assert "never done" in explanation.observations[0]
    assert "task_acks_late" in explanation.remedies[0]


def test_a_job_that_is_lost_before_it_runs_has_another_remedy(world_of):
    class Dropping(Queue):
        def begins(self, job):
            return inf if job - 1 < self.killed <= job else super().begins(job)

    with pytest.raises(Broken) as raised:
        inject_and_judge(world_of(Dropping()), interruption.kill_workers)
    explanation = raised.value.explanation
    assert "1 of them" in explanation.headline
    assert explanation.observations[-1].endswith(": 1 job")
    assert "drop a job" in explanation.remedies[0]


def test_a_job_that_is_redelivered_too_late_breaks_the_promise(world_of):
    with pytest.raises(Broken) as raised:
        inject_and_judge(world_of(Queue(again_after=57.5)), interruption.kill_workers)
    assert any("jobs were done late" in text for text in raised.value.explanation.observations)


def test_a_short_grace_period_is_the_cause_of_a_loss_and_else_a_caveat(world_of):
    cause = "the worker was killed at the end of its grace period (old, 2 s)"
    with pytest.raises(Broken) as broken:
        inject_and_judge(world_of(Queue(grace=2, again_after=inf)), interruption.restart_workers)
    assert cause in broken.value.explanation.observations
    assert "longest job" in broken.value.explanation.remedies[0]
    inject_and_judge(world_of(queue := Queue(grace=2)), interruption.restart_workers)
    assert queue.caveats == [f"All jobs were done, but {cause}."]


def test_a_worker_that_sigterm_does_not_reach_needs_no_longer_grace_period(world_of):
    with pytest.raises(Broken) as raised:
        inject_and_judge(world_of(Queue(ignores_sigterm=True, again_after=inf)), interruption.restart_workers)
    explanation = raised.value.explanation
    assert "(old, 20 s)" in explanation.observations[0]
    assert "`exec`" in explanation.remedies[0]


@pytest.mark.parametrize(("reason", "out_of_grace"), [("Error", True), ("OOMKilled", False)])
def test_a_lack_of_memory_is_not_blamed_on_the_grace_period(reason, out_of_grace):
    status = {"name": "worker", "state": {"terminated": {"exitCode": 137, "reason": reason}}}
    body, first = {"status": {"containerStatuses": [status]}}, {"deletionTimestamp": EPOCH.isoformat()}
    assert interruption._exceeded_grace_period(body, "", first, EPOCH) == out_of_grace


@pytest.mark.parametrize(
    ("fault", "queue_settings"),
    [
        (interruption.kill_workers, {"takes": 0.2}),
        (interruption.restart_workers, {"takes": 0.2}),
        (interruption.restart_workers, {"worker": "another"}),
        (interruption.restart_workers, {"worker": "celery@old0"}),
    ],
)
def test_a_fault_that_interrupted_no_job_is_inconclusive(world_of, fault, queue_settings):
    with raises_explained(Unknown, headline="No job.*running"):
        inject_and_judge(world_of(Queue(again_after=inf, **queue_settings)), fault)


def test_a_release_says_so_when_the_website_does_not_name_the_worker(world_of):
    inject_and_judge(world_of(queue := Queue(worker="")), interruption.restart_workers)
    assert "perhaps in another worker" in queue.caveats[0]


def test_results_that_cannot_be_read_are_not_lost(world_of):
    with raises_explained(Unknown, headline=r"done within 60 s.*503"):
        inject_and_judge(world_of(Queue(unreadable_from=14)), interruption.kill_workers)


def test_results_that_a_list_may_omit_are_not_lost(world_of):
    with raises_explained(Unknown, headline=r"writes-0000\d\d .*another page"):
        inject_and_judge(world_of(Queue(again_after=inf, paged=True)), interruption.kill_workers)


def test_the_clean_up_waits_for_results_and_names_those_that_may_still_come(world_of):
    jobs = world_of(queue := Queue()).things.get(watch.JobTracker)
    jobs.drain()
    assert (jobs.pending, queue.caveats) == ([], [])
    world_of(queue := Queue(killed=9.5, again_after=inf)).things.get(watch.JobTracker).drain()
    assert queue.caveats[0].startswith("Jobs that were not done at the end: 4.")


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"begins": lambda job: 3 * job}, "not keep up.* 1 s"),
        ({"takes": 0}, '"runs" never succeeded'),
        (
            {"run_in_sessions": lambda _, jobs, *__, **___: [fake(step=-1, values={})] * len(jobs)},
            "for a job that is done",
        ),
    ],
)
def test_no_fault_is_injected_unless_workers_keep_up_and_a_job_is_seen_running(world_of, change, message):
    watch._run_trial_jobs(world_of(Queue(now=0)).things.get(watch.JobTracker))
    vars(queue := Queue(now=0)).update(change)
    with raises_explained(Unknown, headline=message):
        watch._run_trial_jobs(world_of(queue).things.get(watch.JobTracker))


@pytest.mark.parametrize(
    ("keys", "message"),
    [
        ({"job": "exprts"}, "which is not an action"),
        ({"job": "exports"}, "needs `running`"),
        ({"job": "looks", "running": "looks"}, "needs `confirmed_by`"),
        ({"job": "exports", "running": "exports"}, "that action writes data"),
    ],
)
def test_a_job_that_cannot_be_followed_is_a_mistake_in_the_profile(keys, message):
    actions = {"exports": Action(post="/{id}", confirmed_by="looks"), "looks": Action(get="/{id}")}
    (mistake,) = Background(workers=["worker"], **keys).mistakes(actions)
    assert message in mistake


def test_the_number_of_jobs_is_announced():
    assert '  admin, "orders a report": at most 900, usually about 60' in write_estimates.describe_write_estimates(
        load_profile("django")
    )
