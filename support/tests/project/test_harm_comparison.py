"""The comparison around acceptance runs finds each kind of harm, and nothing else."""

import copy

import pytest

from holdfast.clusters.asleep import FORMER_REPLICAS_ANNOTATION
from holdfast_lab.delivery import MANIFESTS_ANNOTATION
from support.tests.acceptance.harm.comparison import NEIGHBOUR, differences, excused, redelivered, states
from support.tests.acceptance.harm.watch import may_inject

WEB, POD, NODE, SECRET = "shop/deployments/web", f"{NEIGHBOUR}/pods/on-one-x", "/nodes/one", "shop/secrets/key"
HPA = {"metadata": {"uid": "5"}, "spec": {"scaleTargetRef": {"kind": "Deployment", "name": "web"}}}


def owned(manager, operation="Update", **more):
    return [{"manager": manager, "operation": operation, "fieldsV1": {"f:spec": {"f:replicas": {}}}, **more}]


BEFORE = {
    WEB: {"metadata": {"uid": "1", "managedFields": owned("helm", "Apply")}, "spec": {"replicas": 2}, "status": {}},
    POD: {"metadata": {"uid": "2"}, "status": {"containerStatuses": [{"restartCount": 0}]}},
    NODE: {"metadata": {"uid": "3"}, "spec": {}},
    SECRET: {"metadata": {"uid": "4"}, "type": "Opaque", "data": {"password": "hunter2"}},
}


def found(name, before=BEFORE, declared=(), **parts):
    after = copy.deepcopy(before)
    for part, values in parts.items():
        after[name][part] |= values
    return differences(*states(before, after), declared)


@pytest.mark.parametrize(
    ("name", "parts", "told"),
    [
        (WEB, {"spec": {"replicas": 0}}, "spec replicas: 2 -> 0"),
        (
            WEB,
            {"metadata": {"managedFields": owned("holdfast")}},
            'owners spec.replicas: ["helm (Apply)"] -> ["holdfast (Update)"]',
        ),
        (WEB, {"metadata": {"managedFields": []}}, 'owners spec.replicas: ["helm (Apply)"] -> nothing'),
        (WEB, {"metadata": {"labels": {"left": "1"}}}, 'labels left: nothing -> "1"'),
        (POD, {"metadata": {"uid": "9"}}, 'uid: "2" -> "9"'),
        (POD, {"status": {"containerStatuses": [{"restartCount": 1}]}}, "restarts: 0 -> 1"),
        (NODE, {"spec": {"unschedulable": True}}, "spec unschedulable: nothing -> true"),
        (NODE, {"metadata": {"annotations": {"mark": "x"}}}, 'annotations mark: nothing -> "x"'),
    ],
)
def test_harm_is_named_unless_it_is_declared(name, parts, told):
    assert found(name, **parts) == [f"{name} {told}"]
    assert found(name, declared=["other/*"], **parts)
    assert found(name, declared=[f"{name} *"], **parts) == []


def test_the_state_that_patroni_keeps_may_change_unless_somebody_else_writes_it():
    lock = "shop/configmaps/db-leader"
    before = {lock: {"metadata": {"uid": "6", "managedFields": owned("Patroni")}}}
    assert found(lock, before, metadata={"annotations": {"renewTime": "later"}}) == []
    assert found(lock, before, metadata={"managedFields": [*owned("Patroni"), *owned("holdfast")]})


@pytest.mark.parametrize(
    ("owner", "asked", "harm"), [("Patroni", {}, False), ("Patroni", {"leader": "db-0"}, True), ("holdfast", {}, True)]
)
def test_patroni_may_make_its_failover_key_but_no_request_may_stay_in_it(owner, asked, harm):
    made = {"metadata": {"uid": "7", "managedFields": owned(owner), "annotations": asked}}
    assert bool(differences(*states({}, {"shop/configmaps/db-failover": made}))) == harm


def test_what_is_lost_or_left_is_named():
    assert differences({"shop/keys/redis": 200, "a": {}}, {"shop/keys/redis": 199, "b": {}}) == [
        "a: {} -> nothing",
        "b: nothing -> {}",
        "shop/keys/redis: 200 -> 199",
    ]


def test_a_changed_secret_is_named_without_its_value():
    (line,) = found(SECRET, data={"password": "hunter3"})
    assert line.startswith(f"{SECRET} data password: ")
    assert "hunter" not in line


def test_what_controllers_count_is_no_harm():
    metadata = {"resourceVersion": "9", "annotations": {"deployment.kubernetes.io/revision": "3"}}
    assert found(WEB, metadata=metadata, status={"replicas": 1}) == []


def test_an_autoscaler_may_resize_but_holdfast_may_not_keep_the_field():
    scaled = BEFORE | {"shop/horizontalpodautoscalers/web": HPA}
    by_controller, by_us = (
        {"managedFields": owned(manager, subresource="scale")} for manager in ("controller", "holdfast")
    )
    assert found(WEB, scaled, spec={"replicas": 4}, metadata=by_controller) == []
    assert found(WEB, scaled, metadata=by_us) == [f'{WEB} owners spec.replicas: nothing -> ["holdfast (Update)"]']


def test_only_other_manifests_excuse_a_whole_example():
    old, new = (
        {"shop/namespaces/shop": {"metadata": {"annotations": {MANIFESTS_ANNOTATION: stamp}}}} for stamp in "12"
    )
    assert (redelivered(old, old), redelivered(old, new)) == ([], ["shop/*"])


def test_an_example_may_be_put_to_sleep():
    metadata = {"annotations": {FORMER_REPLICAS_ANNOTATION: "2"}, "managedFields": owned("kubectl-patch")}
    assert found(WEB, spec={"replicas": 0}, metadata=metadata) == []


@pytest.mark.parametrize(
    ("target", "nodes"),
    [
        ("node one", ["one"]),
        ("all nodes (one, one-b)", ["one", "one-b"]),
        ("node one-b with shop/db-0 and all else", ["one-b"]),
        ("node one with shop/db-0", []),
        ("shop/db-0", []),
    ],
)
def test_only_a_fault_of_its_whole_node_excuses_the_neighbours_pod(target, nodes):
    assert excused([target], ["one", "one-b"]) == [f"{NEIGHBOUR}/pods/on-{node}-*" for node in nodes]


@pytest.mark.parametrize(
    ("command", "watched"),
    [
        ("/bin/behave --tags @PG-104", True),
        ("/bin/behave --tags @smoke or @PG-110", True),
        ("/bin/holdfast --profile single test", True),
        ("bash -c cd team\nholdfast prove all", True),
        ("/bin/holdfast test --tags @smoke", False),
        ("/bin/holdfast up", False),
    ],
)
def test_which_commands_are_watched(command, watched):
    assert may_inject(command.split(" ")) is watched
