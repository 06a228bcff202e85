"""What is recorded while a team's command runs, and when it counts as settled."""

import json
import pickle
import threading
from dataclasses import asdict
from datetime import UTC, datetime, timedelta

import pytest

from holdfast.facts.timeline import FaultTimeline
from holdfast.kube.client import Cluster
from holdfast.kube.errors import Unreachable, error_for
from holdfast.report.timeline.storage import _parse_timeline
from holdfast.report.timeline.svg import draw_timeline
from holdfast.watch.changes.differences import Change, ChangeKind
from holdfast.watch.changes.log import ChangeLog, LoggedChange
from holdfast.watch.changes.recorder import ChangeRecorder
from holdfast.watch.changes.report import with_changes
from holdfast.watch.changes.states import Owner
from support.tests.patience import HUNG_S

IN_PROFILE = [
    Owner("Deployment", "web"),
    Owner("StatefulSet", "db"),
    Owner("DaemonSet", "edge"),
    Owner("Cluster", "pg"),
]
DEADLINE_EXCEEDED = [{"type": "Progressing", "status": "False", "reason": "ProgressDeadlineExceeded"}]
NOW = datetime(2026, 1, 1, tzinfo=UTC)
OUTAGE = Unreachable(0, "the API server did not respond", "connection refused")


def containers(image):
    return {"containers": [{"name": "main", "image": image}]}


def workload(kind="Deployment", name="web", image="shop:1", release="shop", spec=(), **status):
    """Return a workload with three healthy pods, unless `status` says otherwise."""
    healthy = {"replicas": 3, "updatedReplicas": 3, "availableReplicas": 3}
    replicas = {"replicas": 3}
    if kind == "DaemonSet":
        healthy, replicas = {"desiredNumberScheduled": 3, "updatedNumberScheduled": 3, "numberAvailable": 3}, {}
    return {
        "kind": kind,
        "metadata": {"name": name, "uid": name, "generation": 2, "labels": {"app.kubernetes.io/instance": release}},
        "spec": {"template": {"spec": containers(image)}, **replicas, **dict(spec)},
        "status": {"observedGeneration": 2, **healthy, **status},
    }


def job(name="migrate", ended="", **metadata):
    conditions = [{"type": ended, "status": "True", "reason": "BackoffLimitExceeded"}] if ended else []
    return {
        "kind": "Job",
        "metadata": {"name": name, "uid": name, **metadata},
        "spec": {"template": {"spec": containers("shop:2")}},
        "status": {"conditions": conditions},
    }


def pod(name, owner="ReplicaSet/web-abc", image="shop:1", *, ready=True, restarts=0, waiting="", **metadata):
    kind, owner_name = owner.split("/")
    owned = {"ownerReferences": [{"kind": kind, "name": owner_name}], "labels": {"pod-template-hash": "abc"}}
    container = {"restartCount": restarts, "state": {"waiting": {"reason": waiting}} if waiting else {}}
    return {
        "kind": "Pod",
        "metadata": {"name": name, "uid": name, **owned, **metadata},
        "spec": containers(image),
        "status": {"conditions": [{"type": "Ready", "status": str(ready)}], "containerStatuses": [container]},
    }


def node(name, *, ready=True, cordoned=False):
    status = {"conditions": [{"type": "Ready", "status": str(ready)}]}
    return {
        "kind": "Node",
        "metadata": {"name": name, "uid": name},
        "spec": {"unschedulable": cordoned},
        "status": status,
    }


class Api:
    """An API server that, like holdfast's roles, does not allow listing DaemonSets."""

    def __init__(self, objects, error=None):
        self.objects = {body["metadata"]["name"]: body for body in objects}
        self.error = error
        self.calls = []

    def send(self, method, path, query, *_):
        assert method == "GET"
        *_, parent, last = path.split("/")
        self.calls.append(last)
        if "resourceVersion" in query:
            raise error_for(504, "Timeout", "Too large resource version")
        if self.error:
            raise self.error
        if last == "daemonsets":
            raise error_for(403, "Forbidden", "cannot list daemonsets")
        if parent == "daemonsets":
            if last not in self.objects:
                raise error_for(404, "NotFound", last)
            return json.dumps(self.objects[last])
        items = [body for body in self.objects.values() if f"{body['kind'].lower()}s" == last]
        return json.dumps({"items": items, "metadata": {"resourceVersion": "7"}})

    def now(self):
        return datetime.now(UTC)


class Recording:
    """A recorder on a simulated clock. The command ends after one second."""

    def __init__(self, *objects, error=None):
        self.time = 0.0
        self.api = Api([workload(), *objects], error)
        self.recorder = ChangeRecorder(Cluster(self.api, "test", "https://api.test"), {"shop": IN_PROFILE}, self)
        self.recorder.read_baseline()
        self.log = self.recorder.log

    def now(self):
        return self.time

    def after(self, seconds, *changed, gone=()):
        """Change objects, let time pass, and return the settlement."""
        self.api.objects |= {body["metadata"]["name"]: body for body in changed}
        for name in gone:
            del self.api.objects[name]
        for _ in range(seconds):
            self.time += 1
            self.recorder.poll_due_sources()
        return self.recorder.settlement(since=1.0)

    def changes(self):
        return [str(logged.change) for logged in self.log.stored()]


def test_no_change_settles_after_the_quiet_period():
    recording = Recording(pod("web-1"), node("a"))
    observer = pod("observer", labels={"app.kubernetes.io/managed-by": "holdfast"})
    assert not recording.after(5, observer).is_settled
    assert recording.after(1).is_settled
    assert recording.log.summary() == ["No change was seen in pods, images or nodes."]


def test_a_release_is_recorded_and_awaited_to_its_last_old_pod():
    recording = Recording(pod("web-1"), job(ended="Complete"))
    assert recording.after(9, job(uid="again")).pending == ("Job migrate: it is still running",)
    recording.after(1, job(uid="again", ended="Complete"))
    assert not recording.after(9, workload(image="shop:2"), pod("web-2", ready=False)).is_settled
    settlement = recording.after(9, pod("web-2"), pod("web-1", deletionTimestamp="now"))
    assert settlement.pending == ("Deployment web: pod web-1 is still terminating",)
    assert not recording.after(5, gone=["web-1"]).is_settled
    assert recording.after(1).is_settled
    assert recording.changes()[-4:] == [
        "pod web-2 created",
        "pod web-1 terminating",
        "pod web-2 ready",
        "pod web-1 gone",
    ]
    assert recording.log.summary() == [
        "Job migrate: started, completed",
        "Deployment web: 1 image changed, 1 pod created, 1 gone",
        "Image: shop:1 → shop:2",
    ]


PARTITION = {"updateStrategy": {"rollingUpdate": {"partition": 2}}}
ON_DELETE = {"updateStrategy": {"type": "OnDelete"}}


@pytest.mark.parametrize(
    ("kind", "name", "state", "is_settled"),
    [
        ("Deployment", "web", {}, True),
        ("Deployment", "web", {"observedGeneration": 1}, False),
        ("Deployment", "web", {"updatedReplicas": 2}, False),
        ("Deployment", "web", {"replicas": 4}, False),
        ("Deployment", "web", {"availableReplicas": 2}, False),
        ("StatefulSet", "db", {"updatedReplicas": 1}, False),
        ("StatefulSet", "db", {"updatedReplicas": 1, "spec": PARTITION}, True),
        ("StatefulSet", "db", {"updatedReplicas": 0, "spec": PARTITION}, False),
        ("StatefulSet", "db", {"updatedReplicas": 0, "spec": ON_DELETE}, True),
        ("StatefulSet", "db", {"availableReplicas": 2, "spec": ON_DELETE}, False),
        ("DaemonSet", "edge", {}, True),
        ("DaemonSet", "edge", {"updatedNumberScheduled": 2}, False),
        ("DaemonSet", "edge", {"numberAvailable": 2}, False),
        ("Deployment", "same-release", {"updatedReplicas": 2}, False),
        ("Deployment", "no-release", {"updatedReplicas": 2, "release": ""}, False),
    ],
)
def test_a_rollout_is_awaited(kind, name, state, is_settled):
    settlement = Recording(workload(kind, name)).after(9, workload(kind, name, "shop:2", **state))
    assert (settlement.is_settled, settlement.is_stuck, settlement.is_blind) == (is_settled, False, False)


@pytest.mark.parametrize("state", [{"conditions": DEADLINE_EXCEEDED}, {"spec": {"paused": True}}])
def test_a_stuck_rollout_is_named_with_its_cause(state):
    recording = Recording()
    blocked = pod("web-2", ready=False, waiting="ImagePullBackOff")
    assert not recording.after(1, workload(image="typo", updatedReplicas=1, **state), blocked).is_stuck
    settlement = recording.after(9)
    assert settlement.is_stuck
    assert settlement.pending[0].startswith("Deployment web")
    assert "ImagePullBackOff" in settlement.pending[0]


def test_what_was_broken_before_is_not_awaited():
    recording = Recording(
        workload(availableReplicas=2, updatedReplicas=1, conditions=DEADLINE_EXCEEDED),
        pod("web-1", ready=False),
        pod("web-2", deletionTimestamp="long ago"),
        job(labels={"app.kubernetes.io/instance": "shop"}),
    )
    recording.after(5)
    assert recording.after(1, pod("web-1", ready=False, restarts=9)).is_settled
    assert not recording.after(9, pod("web-3", ready=False)).is_settled


def test_neighbours_and_scheduled_jobs_are_not_awaited():
    recording = Recording(workload(name="blog", release="blog"), workload(name="wiki", release=""))
    scheduled = job("report", ownerReferences=[{"kind": "CronJob", "name": "web"}])
    recording.after(
        9, scheduled, workload(image="shop:2"), workload(name="blog", release="blog", image="blog:2", updatedReplicas=0)
    )
    assert recording.after(1, pod("wiki-1", "ReplicaSet/wiki-abc", ready=False), job("much-later")).is_settled
    recording.recorder.stop()
    assert recording.log.not_awaited == ["Deployment blog"]


def test_another_release_is_awaited_if_the_command_has_left_the_profiles_own_alone():
    recording = Recording(workload(name="api", release="api"))
    assert not recording.after(9, workload(name="api", release="api", image="api:2", updatedReplicas=0)).is_settled
    assert recording.after(9, workload(name="api", release="api", image="api:2")).is_settled


def test_a_job_that_was_created_from_a_cron_job_is_awaited_and_its_failure_named():
    by_hand = {
        "ownerReferences": [{"kind": "CronJob", "name": "migrate"}],
        "annotations": {"cronjob.kubernetes.io/instantiate": "manual"},
    }
    recording = Recording()
    assert not recording.after(9, job(**by_hand)).is_settled
    settlement = recording.after(9, job(ended="Failed", **by_hand))
    assert settlement.is_settled
    assert settlement.failures == ("Job migrate failed (BackoffLimitExceeded)",)


def job_event(name="migrate", uid="migrate", reason="BackoffLimitExceeded"):
    return {
        "kind": "Event",
        "metadata": {"name": "event"},
        "reason": reason,
        "involvedObject": {"kind": "Job", "name": name, "uid": uid},
    }


@pytest.mark.parametrize(("reason", "failed"), [("BackoffLimitExceeded", 1), ("FailedCreate", 0)])
def test_the_events_show_that_a_job_failed_before_it_was_deleted(reason, failed):
    recording = Recording()
    recording.after(2, job())
    recording.after(2, gone=["migrate"])
    settlement = recording.after(9, job_event(reason=reason))
    assert settlement.is_settled
    assert settlement.failures == failed * ("Job migrate failed (BackoffLimitExceeded)",)


@pytest.mark.parametrize(("name", "failed"), [("migrate", 1), ("backup-29985998", 0)])
def test_a_job_that_no_poll_has_seen_counts_unless_a_schedule_started_it(name, failed):
    assert len(Recording().after(9, job_event(name)).failures) == failed


def test_the_failure_of_a_hook_in_an_earlier_release_does_not_count():
    recording = Recording(job_event(uid="earlier"))
    recording.after(2, job())
    assert recording.after(9, gone=["migrate"]).failures == ()


@pytest.mark.parametrize(("phase", "failed"), [("Succeeded", 0), ("Failed", 1)])
def test_a_pod_that_runs_once_without_an_owner_counts_as_a_job(phase, failed):
    def migration(phase):
        spec = containers("shop:2") | {"restartPolicy": "Never"}
        return pod("migrate", ownerReferences=[], labels={"app.kubernetes.io/instance": "shop"}) | {
            "spec": spec,
            "status": {"phase": phase},
        }

    recording = Recording()
    assert recording.after(9, migration("Running")).pending == ("Job migrate: it is still running",)
    settlement = recording.after(9, migration(phase))
    assert settlement.is_settled
    assert settlement.failures == failed * ("Job migrate failed (its pod ended with an error)",)
    assert Recording(migration("Running")).after(9, migration(phase)).failures == ()  # it began before the command


@pytest.mark.parametrize(
    ("name", "age_s", "is_settled"), [("web-2", 0, False), ("web-2", 60, True), ("web-1", 0, True)]
)
def test_a_new_pod_that_is_failing_its_liveness_probe_is_awaited(name, age_s, is_settled):
    event = {
        "kind": "Event",
        "metadata": {"name": "event"},
        "involvedObject": {"kind": "Pod", "uid": name},
        "message": "Liveness probe failed: HTTP probe failed with statuscode: 404",
        "lastTimestamp": (NOW - timedelta(seconds=age_s)).isoformat(),
    }
    recording = Recording(pod("web-1"))
    recording.api.now = lambda: NOW
    assert recording.after(9, workload(image="shop:2"), pod("web-2"), event).is_settled is is_settled


def test_an_operators_pods_are_awaited_and_show_the_new_image():
    recording = Recording(pod("pg-1", "Cluster/pg", "pg:16"))
    recording.after(1, gone=["pg-1"])
    assert not recording.after(9, pod("pg-1", "Cluster/pg", "pg:17", ready=False, uid="new")).is_settled
    assert "Image: pg:16 → pg:17" in recording.log.summary()


def test_nodes_are_recorded():
    recording = Recording(node("a"))
    recording.after(2, node("a", cordoned=True), node("b"))
    recording.after(2, node("a", cordoned=True, ready=False))
    recording.after(2, gone=["a"])
    assert recording.changes() == ["node a cordoned", "node b added", "node a not ready", "node a removed"]
    assert recording.log.summary() == ["Nodes: 1 node added, 1 cordoned, 1 not ready, 1 removed (node a, node b)"]


def test_an_outage_of_the_api_is_reported_and_caught_up_with():
    recording = Recording(pod("web-1"))
    recording.api.error = OUTAGE
    settlement = recording.after(30, job())
    assert (settlement.is_settled, settlement.is_blind) == (False, True)
    recording.api.error = None
    assert recording.after(9).pending == ("Job migrate: it is still running",)
    assert recording.changes() == ["Job migrate started"]
    assert recording.log.blind_spots["the namespace shop"].seconds == 31


def test_without_a_baseline_no_change_is_invented_and_no_rollout_excused():
    recording = Recording(pod("web-1"), node("a"), error=OUTAGE)
    recording.api.error = None
    assert recording.after(9, workload(updatedReplicas=1)).pending == ("Deployment web: 1 of 3 pods updated",)
    assert not recording.changes()
    assert recording.log.caveats()


def test_a_hanging_poll_neither_settles_nor_delays_the_end():
    recording = Recording()
    polling, released = threading.Event(), threading.Event()
    recording.api.send = lambda *_: polling.set() or released.wait(HUNG_S)
    recording.time = 20
    recording.recorder.start()
    assert polling.wait(HUNG_S)
    assert not recording.recorder.settlement(since=1).is_settled
    recording.recorder.stop()
    released.set()
    assert recording.log.blind_spots["the namespace shop"].seconds == 20


def test_long_lists_are_read_rarely():
    recording = Recording(*(node(f"node-{number}") for number in range(1000)))
    recording.after(45)
    assert recording.api.calls.count("nodes") == 3
    assert recording.api.calls.count("daemonsets") == 1


def test_memory_stays_flat_while_jobs_come_and_go():
    recording = Recording(job("job-0"))
    sizes = []
    for number in range(1, 901):
        recording.time += 30
        recording.after(1, job(f"job-{number}"), gone=[f"job-{number - 1}"])
        if number % 300 == 0:
            sizes.append(len(pickle.dumps((recording.log, recording.recorder._trackers))))
    assert recording.log.total == 1800
    assert sizes[-1] < 1.2 * sizes[0]


def test_the_timeline_of_many_changes_is_small_and_can_be_read_back():
    log = ChangeLog(100.0)
    for second in range(3600):
        log.add(f"Deployment <{second % 40}>", LoggedChange(100.0 + second, "shop", Change(ChangeKind.POD_GONE, "pod")))
    timeline = with_changes(FaultTimeline(), log, 100.0)
    assert len(timeline.change_lanes) == 7
    assert timeline.change_lanes[0].stops[:2] == [0, 40]
    stored = json.loads(json.dumps(asdict(timeline)))
    drawing = draw_timeline(_parse_timeline(stored))
    assert "Deployment &lt;0&gt;: 90 pods gone" in drawing
    assert len(drawing) < 20_000
    del stored["change_lanes"]  # as an earlier release has stored it
    assert not _parse_timeline(stored).change_lanes


def test_a_deleted_pod_that_has_exited_counts_as_gone():
    recording = Recording(pod("web-1"))
    deleted = pod("web-1", deletionTimestamp="now")
    assert not recording.after(9, deleted).is_settled
    deleted["status"]["phase"] = "Succeeded"
    assert not recording.after(1).is_settled
    assert recording.after(5).is_settled
    assert recording.log.summary() == ["Deployment web: 1 pod gone"]


def managed(body, kind, name):
    body["metadata"]["ownerReferences"] = [{"kind": kind, "name": name, "controller": True}]
    return body


def test_an_operators_pause_is_not_the_end_while_pods_of_the_old_version_are_left():
    recording = Recording(pod("pg-1", "Cluster/pg", "pg:16"), pod("pg-2", "Cluster/pg", "pg:16"))
    settlement = recording.after(200, pod("pg-1", "Cluster/pg", "pg:17", uid="new-1"))
    assert settlement.pending == ("Cluster pg: 1 pod of the old version left",)

    settlement = recording.after(9, pod("pg-2", "Cluster/pg", "pg:17", uid="new-2"))
    assert (settlement.is_settled, settlement.partly_replaced) == (True, ())


def test_an_operator_that_restarts_only_some_pods_gets_a_minute_and_is_then_named():
    recording = Recording(pod("pg-1", "Cluster/pg"), pod("pg-2", "Cluster/pg"))
    assert not recording.after(50, pod("pg-1", "Cluster/pg", uid="new-1")).is_settled

    settlement = recording.after(20)
    assert (settlement.is_settled, settlement.partly_replaced) == (True, ("Cluster pg: 1 of 2 pods replaced",))


def test_an_operators_stateful_set_is_awaited_although_its_strategy_is_on_delete():
    def database(image, updated):
        spec = {"updateStrategy": {"type": "OnDelete"}}
        return managed(workload("StatefulSet", "db", image, spec=spec, updatedReplicas=updated), "postgresql", "db")

    recording = Recording(database("pg:16", 3))
    assert recording.after(90, database("pg:17", 1)).pending == (
        "StatefulSet db: 1 of 3 pods updated by postgresql db",
    )
    assert recording.after(9, database("pg:17", 3)).is_settled


def test_an_idle_operator_and_a_worker_without_replicas_do_not_delay_a_release():
    def worker(image):
        return workload(name="worker", image=image, spec={"replicas": 0}, replicas=0, updatedReplicas=0)

    recording = Recording(worker("shop:1"), pod("pg-1", "Cluster/pg"), pod("pg-2", "Cluster/pg"))
    settlement = recording.after(9, workload(image="shop:2"), worker("shop:2"))
    assert (settlement.is_settled, settlement.partly_replaced) == (True, ())


def test_a_release_under_flagger_has_not_settled_until_the_primary_has_new_pods():
    def template(image):
        return workload(image=image, spec={"replicas": 0}, replicas=0, updatedReplicas=0)

    def primary(image):
        return managed(workload(name="web-primary", image=image), "Canary", "web")

    recording = Recording(template("shop:1"), primary("shop:1"), pod("old", "ReplicaSet/web-primary-abc"))
    pending = recording.after(200, template("shop:2")).pending
    assert pending == ("Deployment web: Canary web has not released its new version yet",)

    promoted = primary("shop:2"), pod("new", "ReplicaSet/web-primary-abc", "shop:2")
    assert recording.after(9, *promoted, gone=["old"]).is_settled
