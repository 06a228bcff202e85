"""What a revert writes, given who owns the fields. The acceptance test of ownership asks a real API server."""

import pytest

from holdfast.faults.janitor_agent.restoring import fields_of, is_defective, restore

REPLICAS = {"f:spec": {"f:replicas": {}}}
BACK = {"op": "replace", "path": "/spec/replicas", "value": 3}


def entry(manager, fields, operation="Update", **more):
    return {"manager": manager, "operation": operation, "apiVersion": "apps/v1", "fieldsV1": fields, **more}


HELM = entry("helm", {"f:spec": {"f:replicas": {}, "f:paused": {}}}, "Apply", time="1")
HELM_ROBBED = HELM | {"fieldsV1": {"f:spec": {"f:paused": {}}}}
SCALED = {"uid": "u", "patch": [BACK], "owners": [HELM], "sets": 0}


def written(spec, managers, remedy, uid="u"):
    """The values of each write by their paths, for an object that does not change."""
    body, writes = {"metadata": {"uid": uid, "managedFields": managers}, "spec": spec}, []
    assert (
        restore(remedy, lambda: body, lambda patch: writes.append({op["path"]: op["value"] for op in patch}) or "")
        == ""
    )
    return writes


@pytest.mark.parametrize("through", [{}, {"subresource": "scale"}])
def test_the_value_comes_back_first_and_then_its_manager(through):
    writes = written({"replicas": 0}, [HELM_ROBBED, entry("holdfast", REPLICAS, **through)], SCALED)
    assert writes == [{"/spec/replicas": 3}, {"/metadata/managedFields": [HELM]}]


def test_a_manager_that_had_lost_all_its_fields_is_entered_again():
    autoscaler = entry("kube-controller-manager", REPLICAS, subresource="scale")
    writes = written({"replicas": 3}, [entry("holdfast", REPLICAS)], SCALED | {"owners": [autoscaler]})
    assert writes == [{"/metadata/managedFields": [autoscaler]}]


def test_what_an_autoscaler_has_set_meanwhile_stays():
    autoscaler = entry("kube-controller-manager", REPLICAS, subresource="scale")
    assert written({"replicas": 5}, [HELM_ROBBED, autoscaler], SCALED) == []


@pytest.mark.parametrize("holder", ["holdfast", "before-first-apply"])
def test_a_manager_that_has_only_applied_the_live_value_does_not_keep_the_fault(holder):
    """As Argo CD does with RespectIgnoreDifferences."""
    managers = [HELM_ROBBED, entry(holder, REPLICAS), entry("argocd-controller", REPLICAS, "Apply")]
    assert written({"replicas": 0}, managers, SCALED)[0] == {"/spec/replicas": 3}


def test_a_record_without_owners_releases_the_field():
    writes = written({"replicas": 0}, [HELM_ROBBED, entry("holdfast", REPLICAS)], {"uid": "u", "patch": [BACK]})
    assert writes == [{"/spec/replicas": 3}, {"/metadata/managedFields": [HELM_ROBBED]}]


def test_the_fields_of_another_open_fault_are_kept():
    both = entry("holdfast", {"f:spec": {"f:replicas": {}, "f:template": {"f:metadata": {}}}})
    (write,) = written({"replicas": 3}, [HELM_ROBBED, both], SCALED)
    assert fields_of(write["/metadata/managedFields"][1]) == {("f:spec", "f:template", "f:metadata")}


def test_another_object_of_that_name_is_left_alone():
    assert written({"replicas": 0}, [entry("holdfast", REPLICAS)], SCALED, uid="another") == []


def test_a_revert_removes_the_partition_and_keeps_a_rule_added_by_others():
    remedy = {
        "uid": "u",
        "patch": [{**BACK, "path": "/spec/ingress", "value": ["open"]}],
        "owners": [],
        "sets": ["cut"],
    }
    editor = entry("kubectl-edit", {"f:spec": {"f:ingress": {}}})
    assert written({"ingress": ["added", "cut"]}, [editor], remedy) == [{"/spec/ingress": ["added", "open"]}]


@pytest.mark.parametrize(("versions", "answer", "tries"), [("1234", "", 3), ("1111", "refused", 1)])
def test_a_write_is_tried_again_only_if_the_object_has_changed(versions, answer, tries):
    bodies = ({"metadata": {"uid": "u", "resourceVersion": version}, "spec": {"replicas": 0}} for version in versions)
    writes = []

    def write(patch):
        writes.append(patch[-1]["value"])
        return "" if len(writes) == 3 else "refused"

    assert restore(SCALED, lambda: next(bodies), write) == answer
    assert writes == list(versions[:tries])


@pytest.mark.parametrize(
    ("image", "ready", "marks", "defective"),
    [
        ("mirror.example.org/till@sha256:00", False, ["sha256:00"], True),
        ("till@sha256:001", False, ["sha256:00"], False),
        ("till:1", False, ["sha256:00"], False),
        ("till:1", True, [], False),
        ("till@sha256:00", False, [], True),
    ],
)
def test_a_labelled_pod_is_defective_only_if_it_has_the_defect(image, ready, marks, defective):
    pod = {
        "spec": {"containers": [{"image": image}]},
        "status": {"conditions": [{"type": "Ready", "status": str(ready)}]},
    }
    assert is_defective(pod, {"marks": marks}) is defective
