"""How a watch follows a Rollout. The statuses are those that Argo Rollouts 1.10 writes."""

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.kube.client import Cluster
from holdfast.kube.errors import error_for
from holdfast.watch.changes.recorder import ChangeRecorder
from holdfast.watch.changes.states import Owner
from support.tests.checks.watch.test_changes import Api, Recording, job, pod, workload

STEPS = {"strategy": {"canary": {"steps": [{"setWeight": 0}, {"pause": {}}, {"setWeight": 100}]}}}
ABORT = "RolloutAborted: Rollout aborted update to revision 2"
CAUSE = 'Step-based analysis phase error/failed: Metric "errors" assessed Failed due to failed (1) > failureLimit (0)'
PAUSED = {"phase": "Paused", "message": "CanaryPauseStep", "currentStepIndex": 1, "updatedReplicas": 0}
ABORTED_BY_HAND = {"phase": "Degraded", "abort": True, "message": ABORT, "updatedReplicas": 0}
ABORTED = ABORTED_BY_HAND | {"message": f"{ABORT}: {CAUSE}"}


def rollout(image="shop:1", spec=(), **status):
    status = {"phase": "Healthy", "observedGeneration": "2", "currentStepIndex": 3, **status}
    return workload("Rollout", "site", image, spec=STEPS | dict(spec), **status)


def replica(name, revision="old"):
    return pod(name, f"ReplicaSet/site-{revision}", labels={"rollouts-pod-template-hash": revision})


def recording_of(*objects):
    return Recording(*objects, replica("a"), replica("b"), replica("c"))


def test_a_pause_is_awaited_although_no_pod_has_changed():
    recording = recording_of(rollout())
    settlement = recording.after(200, rollout("shop:2", **PAUSED))
    assert settlement.pending == ("Rollout site: it is paused at step 2 of 3 (CanaryPauseStep)",)
    assert not settlement.is_stuck

    settlement = recording.after(9, rollout("shop:2"), *(replica(name, "new") for name in "def"), gone="abc")
    assert (settlement.is_settled, settlement.failures) == (True, ())
    assert recording.log.summary()[-1] == "Image: shop:1 → shop:2"


def test_the_old_pods_are_awaited_after_the_traffic_has_switched():
    settlement = recording_of(rollout()).after(20, rollout("shop:2", replicas=6))
    assert settlement.pending == ("Rollout site: 3 old pods left",)


def test_a_rollout_that_is_scaled_down_has_not_replaced_some_of_its_pods():
    smaller = rollout(spec={"replicas": 2}, replicas=2, updatedReplicas=2, availableReplicas=2)
    settlement = recording_of(rollout()).after(9, smaller, gone=["c"])
    assert (settlement.is_settled, settlement.partly_replaced) == (True, ())


def test_an_aborted_release_has_failed_and_is_measured_until_its_pods_are_gone():
    recording = recording_of(rollout())
    settlement = recording.after(20, rollout("shop:2", **ABORTED | {"updatedReplicas": 1}))
    assert settlement.pending == ("Rollout site: 1 pod of the aborted version left",)

    settlement = recording.after(9, rollout("shop:2", **ABORTED))
    assert settlement.is_settled
    assert settlement.failures == (f"Rollout site was aborted (Rollout aborted update to revision 2: {CAUSE})",)


@pytest.mark.parametrize(
    ("before", "after", "has_failed"),
    [
        (rollout(), rollout("shop:2", **ABORTED_BY_HAND), True),
        (rollout("shop:2", **PAUSED), rollout("shop:2", **ABORTED), True),
        (rollout("shop:2", **PAUSED), rollout("shop:2", **ABORTED_BY_HAND), False),
        (rollout("shop:2", **ABORTED), rollout("shop:2", **ABORTED), False),
        (rollout("shop:2", **ABORTED), rollout("shop:3"), False),
    ],
    ids=["somebody aborts it", "fails after promotion", "the command aborts it", "was aborted before", "is fixed"],
)
def test_only_the_abort_of_the_watched_release_is_a_failure(before, after, has_failed):
    settlement = recording_of(before).after(9, after)
    assert (settlement.is_settled, bool(settlement.failures)) == (True, has_failed)


def test_a_promotion_is_awaited_to_the_end_of_the_release():
    recording = recording_of(rollout("shop:2", **PAUSED))
    assert recording.after(9).is_settled
    assert not recording.after(90, rollout("shop:2", **PAUSED | {"currentStepIndex": 2})).is_settled


@pytest.mark.parametrize(
    "state",
    [
        {"phase": "Degraded", "message": "ProgressDeadlineExceeded: ReplicaSet has timed out progressing."},
        {"phase": "Paused", "message": "manually paused", "spec": {"paused": True}},
    ],
)
def test_a_rollout_that_needs_a_person_is_stuck(state):
    assert recording_of(rollout()).after(9, rollout("shop:2", **state)).is_stuck


def test_the_template_of_a_workload_ref_is_awaited_until_the_rollout_has_released_it():
    def template(image, generation):
        body = workload(name="template", image=image, spec={"replicas": 0}, replicas=0, observedGeneration=generation)
        body["metadata"]["generation"] = generation
        return body

    def referring(**status):
        body = rollout(spec={"workloadRef": {"kind": "Deployment", "name": "template"}}, **status)
        del body["spec"]["template"]
        return body

    recording = recording_of(template("shop:1", 1), referring(workloadObservedGeneration="1"))
    pending = recording.after(90, template("shop:2", 2)).pending
    assert pending == ("Rollout site: its controller has not seen the change yet",)

    settlement = recording.after(9, referring(workloadObservedGeneration="2", **ABORTED_BY_HAND))
    assert (settlement.is_settled, len(settlement.failures)) == (True, 1)


def test_a_failed_job_of_an_analysis_is_left_to_the_rollout():
    measurement = job(ended="Failed", ownerReferences=[{"kind": "AnalysisRun", "name": "site-1"}])
    assert recording_of(rollout()).after(9, rollout("shop:2"), measurement).failures == ()


class WithoutRollouts(Api):
    def __init__(self, status):
        super().__init__([workload()])
        self.status = status

    def send(self, method, path, *arguments):
        if path.endswith("/rollouts"):
            raise error_for(self.status, "", "rollouts")
        return super().send(method, path, *arguments)


def read_baseline(status, owner):
    recorder = ChangeRecorder(Cluster(WithoutRollouts(status), "test", "https://api.test"), {"shop": [owner]})
    recorder.read_baseline()
    return recorder.settlement(since=0.0)


@pytest.mark.parametrize("status", [403, 404])
def test_other_workloads_are_watched_without_access_to_rollouts(status):
    assert not read_baseline(status, Owner("Deployment", "web")).is_blind


def test_a_rollout_of_the_profile_must_be_readable():
    with pytest.raises(Refusal) as refused:
        read_baseline(403, Owner("Rollout", "site"))
    assert refused.value.exit_code == ExitCode.MISSING_RIGHT
