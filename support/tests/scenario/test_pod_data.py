"""No fault and no advice erases data that exists only in an application's pods."""

from __future__ import annotations

import os
import sqlite3
import subprocess
from contextlib import closing
from types import SimpleNamespace

import pytest
from pydantic import ValidationError

from holdfast.base.errors import Refusal
from holdfast.clusters.existing import ExistingProvider
from holdfast.commands.profile_check.check import check
from holdfast.commands.profile_check.fault_plan.listing import add_fault_list
from holdfast.discovery.discover import discover
from holdfast.faults.releases import RolloutFault
from holdfast.faults.sizes import ReplicasSet
from holdfast.findings.printing import ordered_changes
from holdfast.kube import Cluster, Unreachable
from holdfast.kube.data_mounts import is_meant_for_data
from holdfast.kube.execution import ExecResult
from holdfast.profiles import Profile
from holdfast.profiles.live import complete_from_cluster
from holdfast.scenario.guards.pod_data.on_kubernetes import restart_erases_store
from holdfast.scenario.guards.pod_data.scan import parse_scan, scan_command
from holdfast.scenario.guards.pod_data.settings import read_settings
from holdfast.scenario.guards.safety import require_safe_fault
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.world import World
from support.tests.discovery.arrangements import NS
from support.tests.discovery.controllers import installed
from support.tests.fakes.platforms import on_cluster

POD = "books-1-0"
EMPTY_DIR = {"emptyDir": {}}
CLAIM = {"persistentVolumeClaim": {"claimName": "data"}}
SQLITE = ["datasette", "/data/library.db"]
WRITE = {"write": {"path": "/books/{id}", "read": "/books/{id}"}}


def install(volume=None, kind="Deployment", **settings):
    """Install a website of one pod, with this volume at /data."""
    labels = {"app": "books"}
    container = {"name": "books", "image": "books:1", "ports": [{"containerPort": 8000}], **settings}
    pod = {"containers": [container]}
    spec = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}}
    if volume:
        pod["volumes"] = [{"name": "data", **volume}]
        container["volumeMounts"] = [{"name": "data", "mountPath": "/data"}]
    if kind == "StatefulSet":
        spec["volumeClaimTemplates"] = [{"metadata": {"name": "data"}}]
    service = {"selector": labels, "ports": [{"name": "http", "port": 8000}]}
    return installed(
        [
            {"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": "books"}, "spec": spec},
            {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "books"}, "spec": service},
        ]
    )


def profile(site=None, workload=None, **keys):
    workloads = {"books": {"deployment": "books", "port": 8000, **(workload or {})}}
    web = {"library": {"url": "http://books:8000", "workloads": ["books"], **(site or {})}}
    body = {"promises": ["web"], "cluster": {"namespace": NS}, "workloads": workloads, "web": web}
    return Profile.model_validate(body | keys)


def fault(kind, seconds=0, **target):
    return SimpleNamespace(kind=kind, namespace=NS, seconds=seconds, target="books", **(target or {"pod": POD}))


def refusal(api, injected=None, **keys):
    """Return why the guard refuses a fault, or an empty string."""
    cluster = api.cluster()
    suite = SimpleNamespace(
        cluster=cluster,
        platform=on_cluster(cluster),
        profile=complete_from_cluster(profile(**keys), cluster),
        run="run",
        observer=None,
    )
    world = World(suite, "test")
    world.installation = Installation(world)
    try:
        require_safe_fault(world, injected or fault("pod-deleted"), [], "nothing was stopped")
    except Refusal as error:
        return str(error)
    return ""


def findings(api, drafted=None):
    found = discover(api.cluster(), NS, "test", drafted).components
    return {finding.rule.code: finding for entry in found for finding in entry.findings}


@pytest.mark.parametrize(
    "injected",
    [
        *map(fault, ("pod-deleted", "pods-killed", "pods-evicted", "node-drained", "instances-stopped")),
        fault("machine-power-off", node_name="node-1"),
        RolloutFault(NS, "books", {}, "a new version", 60),
        ReplicasSet(NS, "books", 2),
    ],
    ids=lambda injected: injected.kind,
)
def test_a_fault_that_replaces_the_pod_needs_an_opt_in(injected):
    api = install(EMPTY_DIR, command=SQLITE)
    assert "/data/library.db is on an emptyDir" in refusal(api, injected)
    assert not refusal(api, injected, allow={"data_loss": {"books": "Only test data."}})
    assert not refusal(api, injected, workload={"stateless": "The file is downloaded at each start."})
    assert not refusal(install(CLAIM, command=SQLITE), injected)


def test_a_worker_is_protected_but_other_nodes_may_fail():
    api = install({"ephemeral": {}}, command=SQLITE)
    assert "generic ephemeral volume" in refusal(api, web={})
    assert not refusal(api, fault("machine-power-off", node_name="node-2"))


def test_a_restart_is_refused_only_for_data_in_the_container():
    crash, hang = fault("processes-killed"), fault("processes-frozen", 60)
    assert not refusal(install(EMPTY_DIR, command=SQLITE), crash)
    assert "erased by a restart" in refusal(install(command=SQLITE), crash)
    assert not refusal(install(command=SQLITE), hang)
    assert refusal(install(command=SQLITE, livenessProbe={"httpGet": {"port": 8000}}), hang)
    assert not refusal(install(command=SQLITE, securityContext={"readOnlyRootFilesystem": True}))


@pytest.mark.parametrize(
    ("volume", "folder", "erased"),
    [(None, "/data", True), (EMPTY_DIR, "/var/db", True), (EMPTY_DIR, "/data", False), (CLAIM, "/data", False)],
)
def test_a_crash_erases_a_store_without_any_volume(volume, folder, erased):
    store = SimpleNamespace(entry=SimpleNamespace(container="books"), data_folders=lambda _: [folder])
    assert restart_erases_store(fault("processes-killed"), store, install(volume).get("pods", POD, NS)) is erased


def test_writes_are_evidence_unless_something_else_keeps_them():
    assert "uses no known store" in refusal(install(), site=WRITE)
    assert "writes-without-store" in findings(install(), profile(WRITE))
    assert not refusal(install(CLAIM), site=WRITE)
    for name in ("DATABASE_URL", "POSTGRES_PASSWORD", "API_URL"):
        variable = {"name": name, "valueFrom": {"secretKeyRef": {"name": "books", "key": "value"}}}
        assert not refusal(install(env=[variable]), site=WRITE)


def test_a_store_cannot_be_declared_stateless():
    with pytest.raises(ValidationError, match="only an entry of `workloads`"):
        profile(redis={"cache": {"statefulset": "redis", "service": "redis", "stateless": "It is a cache."}})


@pytest.mark.parametrize(
    ("word", "files"),
    [
        ("connect('/data/library.db')", ["/data/library.db"]),
        ("--url=sqlite:////data/books?timeout=5", ["/data/books"]),
        ("sqlite:///books.db", ["/app/books.db"]),
        ("$(DATA)/books.sqlite3", ["/srv/books.sqlite3"]),
        ("file:/app/cities.db?mode=ro", []),
        ("sqlite:///:memory:", []),
        ("--host=orders.db", []),
        ("https://example.test/cities.db", []),
    ],
)
def test_database_files_in_settings(word, files):
    container = {"args": [word], "workingDir": "/app", "env": [{"name": "DATA", "value": "/srv"}]}
    assert read_settings({}, container, lambda *_: {}).database_files() == files


def test_the_running_pod_shows_which_files_were_written(monkeypatch):
    api = install(command=SQLITE)
    api.get("pods", POD, NS)["status"]["containerStatuses"] = [{"name": "books", "started": True}]
    lines = ["unchanged /data/library.db", "changed /app/celerybeat-schedule.db", "end of scan"]
    monkeypatch.setattr(Cluster, "exec", lambda *_, **__: ExecResult("\n".join(lines), "", 0))
    assert not refusal(api)
    assert "/data/library.db" in refusal(api, lacks={"exec": "Forbidden by policy."})
    lines.insert(0, "changed /app/db.sqlite3")
    assert "/app/db.sqlite3" in findings(api)["database-in-container"].text
    assert findings(api)["database-in-container"].text in refusal(api)


def test_a_second_containers_volume_is_searched_even_if_the_long_search_times_out(monkeypatch):
    def execute(_cluster, _namespace, _pod, command, **_):
        if command[-1] == "/":
            raise Unreachable(0, "command did not end", "")
        return ExecResult("changed /data/library.db\nend of scan", "", 0)

    api, caveats = install(EMPTY_DIR), []
    pod = api.get("pods", POD, NS)
    pod["spec"]["containers"] = [{"name": "proxy"}, *pod["spec"]["containers"]]
    pod["status"]["containerStatuses"] = [{"name": "books", "started": True}]
    monkeypatch.setattr(Cluster, "exec", execute)
    monkeypatch.setattr("holdfast.scenario.guards.pod_data.guard.attach_caveat", caveats.append)
    assert "/data/library.db" in refusal(api, workload={"container": "proxy"})
    assert "did not finish" in caveats[0]


@pytest.mark.process
def test_the_scan_in_a_real_shell(tmp_path):
    for name in ("image/cities.db", "my app/.state/db.sqlite3", "claim/orders.db"):
        (tmp_path / name).parent.mkdir(parents=True)
        with closing(sqlite3.connect(tmp_path / name)) as database:
            database.execute("CREATE TABLE books (title)")
    (tmp_path / "link").symlink_to("claim")
    (tmp_path / "started").touch()
    os.utime(tmp_path / "started", (2000, 2000))
    os.utime(tmp_path / "image/cities.db", (1000, 1000))
    (tmp_path / "image/cities.db-wal").write_text("left by the image's build")
    os.utime(tmp_path / "image/cities.db-wal", (1000, 1000))

    def scan(*paths):
        command = scan_command(paths, [f"{tmp_path}/claim"], 2000, f"{tmp_path}/started")
        return parse_scan(subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=True).stdout)

    assert scan(".") == {f"{tmp_path}/image/cities.db": False, f"{tmp_path}/my app/.state/db.sqlite3": True}
    assert scan("missing/a.db", "link/orders.db") == {f"{tmp_path}/claim/orders.db": True}


def test_profile_check_lists_the_fault_as_not_injected():
    cluster, platform = install(EMPTY_DIR, command=SQLITE).cluster(), ExistingProvider([], "")
    checked = check(cluster, platform, "books.yaml", profile(lacks={"exec": "Forbidden by policy."}))
    lines = [line.strip() for line in add_fault_list(checked, platform, "no observer").lines()]
    position = lines.index("WB-102: a pod of the website is shut down")
    assert lines[position + 2] == "not injected, because of [database-in-pod]"


def test_no_advice_can_be_pasted_that_splits_or_empties_the_data():
    assert any("--replicas=2" in change.copy for change, _ in ordered_changes(findings(install()).values()))
    changes = [change for change, _ in ordered_changes(findings(install(EMPTY_DIR, command=SQLITE)).values())]
    assert [change.copy for change in changes if change.copy] == []
    assert any("THIS EMPTIES books" in change.text for change in changes)


@pytest.mark.parametrize(("kind", "reason"), [("Deployment", "two pods would write"), ("StatefulSet", "starts empty")])
def test_a_database_on_a_claim_is_not_scaled(kind, reason):
    (change,) = findings(install(CLAIM, kind, command=SQLITE))["single-replica"].changes
    assert reason in change.text
    assert not change.copy


@pytest.mark.process
@pytest.mark.parametrize(
    ("file", "refused"), [("team/contacts/1.vcf", True), (".cache/index", False), ("server.pid", False)]
)
def test_plain_files_in_a_data_folder_are_evidence(tmp_path, monkeypatch, file, refused):
    (tmp_path / file).parent.mkdir(parents=True, exist_ok=True)
    (tmp_path / file).write_text("content")

    def run_here(_cluster, _namespace, _pod, command, **_):
        words = [str(tmp_path) if word == "/data" else word for word in command]
        output = subprocess.run(words, capture_output=True, text=True, check=True).stdout
        return ExecResult(output.replace(str(tmp_path), "/data"), "", 0)

    api = install(EMPTY_DIR, securityContext={"readOnlyRootFilesystem": True})
    api.get("pods", POD, NS)["status"]["containerStatuses"] = [{"name": "books", "started": True}]
    monkeypatch.setattr(Cluster, "exec", run_here)
    assert ("/data holds files" in refusal(api)) is refused
    assert ("files-in-pod" in findings(api)) is refused
    first_evidence, journey, _ = refusal(api, site=WRITE).partition("a journey writes")
    assert journey
    assert ("/data holds files" in first_evidence) is refused


@pytest.mark.parametrize(
    ("name", "path", "expected"),
    [("storage-volume", "/prometheus", True), ("extra", "/app/uploads", True), ("shared-data", "/var/www/html", False)],
)
def test_a_data_folder_is_recognised_by_its_name_or_path(name, path, expected):
    assert is_meant_for_data({"name": name, "mountPath": path}) is expected
