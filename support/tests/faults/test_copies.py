"""A restored copy is refused unless it is harmless, is isolated first, and is deleted by run, halt and janitor."""

from __future__ import annotations

import json
from collections.abc import Mapping
from datetime import UTC, datetime
from typing import Any
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Refusal
from holdfast.faults import halt as halting
from holdfast.faults import intents
from holdfast.faults.base import FaultRunner
from holdfast.faults.copies import COPY, RESTORES, RestoredCopyFault, isolation
from holdfast.faults.guards import Guards
from holdfast.faults.janitor_agent.polling import Janitor
from holdfast.faults.proof import FaultFailed
from holdfast.kube.errors import NotFound, error_for
from support.tests.explained import raises_explained
from support.tests.fakes.api_fake import FakeApi, Json

HOME, PLACE = "shop", "shop-restore"
DEFAULT = {"annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}


class Api(FakeApi):
    """It keeps what is created. Deletions of the plurals in `stuck` do not end."""

    def __init__(self) -> None:
        super().__init__()
        self.stuck: set[str] = set()
        self.served = {"services", "networkpolicies", "jobs"}
        self.put("namespaces", HOME, metadata={"labels": {"holdfast.dev/faults": "allowed"}})
        self.put("namespaces", PLACE, metadata={"labels": {RESTORES: HOME}})
        self.put("storageclasses", "fast", metadata=DEFAULT)
        self.put("storageclasses", "kept", reclaimPolicy="Retain")
        self.put("persistentvolumeclaims", "data-db-0", HOME)
        self.put("persistentvolumeclaims", "archive-db-0", PLACE)
        self.put("services", "db", HOME, spec={"selector": {"app": "db"}})
        self.put("pods", "db-0", HOME, metadata={"labels": {"app": "db"}}, spec={}, status={"podIP": "10.0.0.7"})

    def send(self, method: str, path: str, query: Mapping[str, Any], body: Any, content: str, within: float) -> bytes:
        count, answer = len(self.mutating), super().send(method, path, query, body, content, within)
        listing, _, name = path.rpartition("/")
        if len(self.mutating) == count:
            return answer
        if method == "DELETE" and listing.rpartition("/")[2] not in self.stuck:
            self.objects.pop((listing, name), None)
            if listing.endswith("/roles"):  # its owner
                self.objects.pop((f"{listing.removesuffix('roles')}rolebindings", name), None)
        elif method != "DELETE":
            made = {"uid": "made", "creationTimestamp": datetime.now(UTC).isoformat()}
            body = body | {"metadata": body["metadata"] | made}
            self.objects[(path, body["metadata"]["name"]) if method == "POST" else (listing, name)] = body
        return json.dumps(body).encode()


class JanitorsApi:
    """The same server, with only the rights in the copy's and the live namespace that the lent Roles give."""

    def __init__(self, api: Api) -> None:
        self._api = api

    def list(self, path: str, labels: str) -> tuple[list[Json], datetime]:
        return self._call("list", path, labelSelector=labels)["items"], datetime.now(UTC)

    def get(self, path: str) -> Json | None:
        try:
            return self._call("get", path)
        except NotFound:
            return None

    def delete(self, path: str) -> None:
        self._call("delete", path.partition("?")[0])

    def _call(self, verb: str, path: str, **query: str) -> Any:
        namespace, plural, name = [*path.partition("/namespaces/")[2].split("/"), ""][:3]
        if namespace != "holdfast":
            rules = self._api.get("roles", "holdfast-janitor-copy", namespace)["rules"]
            fitting = [rule for rule in rules if verb in rule["verbs"] and plural in rule["resources"]]
            assert any(name in rule.get("resourceNames", [name]) for rule in fitting), f"may not {verb} {path}"
        return json.loads(self._api.send("DELETE" if verb == "delete" else "GET", path, query, {}, "", 1.0))


def body(kind: str, name: str = "copy", api: str = "v1", labels: Json | None = None, **spec: Any) -> Json:
    return {"apiVersion": api, "kind": kind, "metadata": {"name": name, "labels": labels}, "spec": spec}


def mounting(claim: str, **more: Any) -> Json:
    return body("Pod", volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": claim, **more}}])


def policy(**rules: Any) -> Json:
    return body("NetworkPolicy", api="networking.k8s.io/v1", podSelector={}, **rules)


def copy_of(*objects: Json, lent: Any = ()) -> RestoredCopyFault:
    return RestoredCopyFault(HOME, PLACE, objects, 900.0, [5432], backup_server_objects=lent, live_labels={"app": "db"})


def runner(api: Api) -> FaultRunner:
    return FaultRunner(api.cluster(), Guards(api.cluster(), "run", system=HOME, destructive=False), "run")


@pytest.fixture
def api() -> Api:
    return Api()


SERVER = body(
    "StatefulSet", api="apps/v1", template={"spec": {}}, volumeClaimTemplates=[{"metadata": {"name": "data"}}]
)
READER = mounting("data-db-0", readOnly=True)


def made(api: Api, faults: FaultRunner) -> Any:
    """With the pod and the claim that its controller adds."""
    injection = faults.inject(copy_of(SERVER, body("Secret"), lent=[READER]))
    spec = api.get("statefulsets", "copy", PLACE)["spec"]
    api.put("pods", "copy-0", PLACE, metadata=spec["template"]["metadata"])
    labels = {"labels": spec["volumeClaimTemplates"][0]["metadata"]["labels"]}
    api.put("persistentvolumeclaims", "data-copy-0", PLACE, metadata=labels, spec={"volumeName": "pv-1"})
    return injection


@pytest.mark.parametrize(
    ("expected", "manifest"),
    [
        ("uses the live PVC data-db-0", READER),
        ("could write to its volume", mounting("archive-db-0")),
        ("which is not in shop-restore", mounting("other")),
        ("could write to its volume", body("Pod", volumes=[{"name": "a", "nfs": {"server": "files"}}])),
        ("of the type iscsi", body("Pod", volumes=[{"name": "a", "iscsi": {}}])),
        ("has hostPath", body("Pod", volumes=[{"name": "a", "hostPath": {"path": "/data"}}])),
        ("has hostNetwork", body("Job", api="batch/v1", template={"spec": {"hostNetwork": True}})),
        ("an existing volume", body("PersistentVolumeClaim", volumeName="pv-0")),
        ("name of a live one", body("PersistentVolumeClaim", "data-db-0")),
        ("exists already", body("PersistentVolumeClaim", "archive-db-0")),
        ("kept retains volumes", body("PersistentVolumeClaim", storageClassName="kept")),
        ("has no StorageClass", body("PersistentVolumeClaim", storageClassName="")),
        (
            "take over the PVC archive-db-0",
            body("StatefulSet", "db", "apps/v1", volumeClaimTemplates=[{"metadata": {"name": "archive"}}]),
        ),
        ("the live Service db selects", body("Pod", labels={"app": "db"})),
        ("outside the cluster", body("Service", type="LoadBalancer", selector={"a": "b"})),
        ("may not create", body("PersistentVolume")),
        ("no namespaced kind Cluster", body("Cluster", api="db.example.org/v1")),
        ("for the namespace shop,", body("Pod") | {"metadata": {"name": "a", "namespace": HOME}}),
        ("lacks apiVersion", {"kind": "Pod"}),
        ("reach everything", policy(egress=[{}])),
        ("everybody reach the copy", policy(ingress=[{"from": [{"namespaceSelector": {}}]}])),
        ("reach the live pod db-0", policy(egress=[{"to": [{"ipBlock": {"cidr": "10.0.0.0/8"}}]}])),
    ],
)
def test_a_harmful_manifest_is_refused_before_anything_is_created(api: Api, expected: str, manifest: Json) -> None:
    with pytest.raises(Refusal, match=expected):
        runner(api).inject(copy_of(manifest))
    assert api.mutating == []


def test_an_archive_may_be_read(api: Api) -> None:
    to_archive = policy(egress=[{"ports": [{"port": 443}]}])
    assert copy_of(mounting("archive-db-0", readOnly=True), to_archive, lent=[READER]).precheck(api.cluster())
    with pytest.raises(Refusal, match="could write"):
        copy_of(SERVER, lent=[mounting("data-db-0")]).precheck(api.cluster())


def test_the_copy_is_isolated_from_an_external_live_server(api: Api) -> None:
    def reaching(**rule: Any) -> RestoredCopyFault:
        to_network = policy(egress=[{"to": [{"ipBlock": {"cidr": "172.31.0.0/16"}}], **rule}])
        return RestoredCopyFault(HOME, PLACE, [to_network], 900.0, [5432], external_addresses=["172.31.4.5"])

    assert reaching(ports=[{"port": 443}]).precheck(api.cluster())
    with pytest.raises(Refusal, match=r"reach the live server at 172\.31\.4\.5"):
        reaching().precheck(api.cluster())


def test_the_namespace_must_have_opted_in_and_be_empty(api: Api) -> None:
    api.put("networkpolicies", "open", PLACE, spec={"egress": [{}]})
    with pytest.raises(Refusal, match="open in shop-restore lets the copy reach everything"):
        copy_of(SERVER).precheck(api.cluster())
    api.put("pods", "theirs", PLACE, status={"phase": "Running"})
    with pytest.raises(Refusal, match="theirs runs in shop-restore"):
        copy_of(SERVER).precheck(api.cluster())
    api.get("namespaces", PLACE)["metadata"]["labels"][RESTORES] = "another"
    with pytest.raises(Refusal, match="has not opted in to restores from shop"):
        copy_of(SERVER).precheck(api.cluster())


def test_the_record_and_network_policies_come_first_and_nothing_is_left(api: Api) -> None:
    before, faults = {*api.objects}, runner(api)
    injection = made(api, faults)
    created = [request.rpartition("/")[2] for request in api.mutating if request.startswith("POST")]
    assert created == ["configmaps", "networkpolicies", "networkpolicies", "secrets", "pods", "statefulsets"]
    assert "its volumes are deleted" in faults.end(injection)
    assert {*api.objects} == before


def test_a_creation_that_fails_halfway_leaves_nothing(api: Api, monkeypatch: pytest.MonkeyPatch) -> None:
    before = {*api.objects}
    monkeypatch.setattr(
        RestoredCopyFault, "verify_injected", MagicMock(side_effect=error_for(500, "InternalError", ""))
    )
    with pytest.raises(Exception, match="InternalError"):
        made(api, runner(api))
    assert api.mutating
    assert {*api.objects} == before


def test_a_leftover_volume_is_reported(api: Api) -> None:
    faults = runner(api)
    injection = made(api, faults)
    api.put("persistentvolumes", "pv-1")
    with raises_explained(FaultFailed, headline="hold customers' data", observation="pv-1"):
        faults.end(injection, within=0.5)


def test_an_operators_leftover_pvc_is_reported_and_not_deleted(api: Api) -> None:
    faults = runner(api)
    injection = made(api, faults)
    api.put("persistentvolumeclaims", "pgdata-copy-0", PLACE)
    with raises_explained(FaultFailed, headline="customers' data", observation="pgdata-copy-0") as failed:
        faults.end(injection, within=0.5)
    assert "archive-db-0" not in str(failed.value)
    assert api.get("persistentvolumeclaims", "pgdata-copy-0", PLACE)


def test_the_janitor_deletes_the_copy_and_its_network_policy_last(api: Api) -> None:
    before = {*api.objects}
    made(api, runner(api))
    janitor, api.stuck = Janitor(JanitorsApi(api), "holdfast", log=lambda _: None, name="one"), {"pods"}  # type: ignore[arg-type]
    for _ in range(3):
        janitor.poll()
    assert api.get("networkpolicies", isolation.NAME, PLACE)["metadata"]["labels"] == COPY
    assert len(intents.read_all(api.cluster())) == 1
    api.stuck = set()
    for _ in range(3):
        janitor.poll()
    assert {*api.objects} == before


def test_halt_deletes_the_copy_but_not_a_foreign_object_with_the_same_name(
    api: Api, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(halting, "_CONTROLLER_DELAY_S", 0.0)
    made(api, runner(api))
    theirs = api.put("secrets", "copy", PLACE)
    assert "deleted the restored copy from shop-restore" in halting.halt(api.cluster(), MagicMock())[0]
    left = [resource["metadata"]["name"] for (path, _), resource in api.objects.items() if f"/{PLACE}/" in path]
    assert sorted(left) == ["archive-db-0", theirs["metadata"]["name"]]
