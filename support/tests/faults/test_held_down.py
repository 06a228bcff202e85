"""A pod that is kept stopped through an invalid image."""

import pytest

from holdfast.base.errors import Refusal, Skipped
from holdfast.clusters.existing import ExistingProvider
from holdfast.faults.base import FaultRunner
from holdfast.faults.guards import Guards
from holdfast.faults.halt import halt
from holdfast.faults.held_down import INVALID_IMAGE, PodsHeldDown
from holdfast.faults.intents import read_all
from holdfast.faults.janitor_agent.restoring import value_restoring_patch
from holdfast.faults.processes import ContainerRef
from holdfast.faults.proof import FaultFailed
from holdfast.kube.errors import ApiError
from support.tests.fakes.faults_fakes import PARTS, shop

CONTAINERS = [{"name": "postgres", "image": "postgres:15"}]


def database(*, kubelet=True, **spec):
    cluster = shop()
    cluster.objects["pods", "shop", "db-1"]["spec"] = {"containers": CONTAINERS, **spec}
    patch = cluster.patch

    def patch_and_stop(kind, name, *arguments, **options):
        response = patch(kind, name, *arguments, **options)
        if kind == "pods" and kubelet:
            state = {"waiting": {"reason": "InvalidImageName"}} if image(cluster) == INVALID_IMAGE else {"running": {}}
            cluster.objects[kind, "shop", name]["status"]["containerStatuses"][0]["state"] = state
        return response

    cluster.patch = patch_and_stop
    return cluster


def image(cluster):
    return cluster.get("pods", "db-1", "shop")["spec"]["containers"][0]["image"]


def stop(cluster):
    runner = FaultRunner(cluster, Guards(cluster, "run", parts=PARTS), "run")
    return runner, runner.inject(PodsHeldDown([ContainerRef("shop", "db-1", "postgres")], 20), within=0.1)


@pytest.mark.parametrize("by_halt", [False, True])
def test_the_stop_is_recorded_first_proved_and_reverted(by_halt):
    cluster = database()
    runner, injection = stop(cluster)
    assert cluster.mutations == ["create configmaps", "patch pods"]
    assert "the kubelet has stopped the container postgres of shop/db-1" in injection.proof
    if by_halt:
        halt(cluster, ExistingProvider([], ""))
    else:
        runner.end(injection)
    assert (image(cluster), read_all(cluster)) == ("postgres:15", [])


def test_a_container_that_keeps_running_proves_nothing_and_gets_its_image_back():
    cluster = database(kubelet=False)
    with pytest.raises(FaultFailed, match="The kubelet must stop"):
        stop(cluster)
    assert (image(cluster), read_all(cluster)) == ("postgres:15", [])


def test_an_operator_that_repairs_the_pod_makes_the_result_inconclusive():
    cluster = database()
    runner, _ = stop(cluster)
    cluster.objects["pods", "shop", "db-1"]["spec"]["containers"] = CONTAINERS
    with pytest.raises(Refusal, match="reverted the fault in db-1"):
        runner.require_faults_in_effect()


def test_it_is_skipped_without_the_permission_against_a_policy_or_if_the_pod_would_not_restart():
    forbidden, denied, one_off = database(), database(), database(restartPolicy="Never")
    forbidden.forbidden.add(("patch", "pods"))
    denied.dry_run_errors["patch"] = ApiError(400, "", 'admission webhook "images" denied the request: not signed')
    for cluster, words in ((forbidden, "allowed to patch pods"), (denied, "not signed"), (one_off, "is not Always")):
        with pytest.raises(Skipped, match=words):
            stop(cluster)
        assert cluster.mutations == []


def test_the_janitor_restores_only_that_image_in_a_pod_with_field_managers():
    def entry(manager, **fields_by_container):
        keys = {f'k:{{"name":"{name}"}}': fields for name, fields in fields_by_container.items()}
        return {"manager": manager, "operation": "Update", "fieldsV1": {"f:spec": {"f:containers": keys}}}

    rest = {".": {}, "f:name": {}, "f:args": {}}
    whole = rest | {"f:image": {}}
    original = [{**CONTAINERS[0], "args": ["-N"]}, {"name": "exporter", "image": "exporter:1"}]
    cluster = database(containers=original)
    cluster.objects["pods", "shop", "db-1"]["metadata"]["managedFields"] = [
        entry("kcm", postgres=whole, exporter=whole)
    ]
    _, injection = stop(cluster)
    managers = [entry("kcm", postgres=rest, exporter=whole), entry("holdfast", postgres={"f:image": {}})]
    stopped = [original[0] | {"image": INVALID_IMAGE}, original[1]]
    body = {"metadata": {"managedFields": managers}, "spec": {"containers": stopped}}
    (remedy,) = injection.remedies
    patch = value_restoring_patch(body, remedy.data())
    assert patch == [{"op": "replace", "path": "/spec/containers", "value": original}]
