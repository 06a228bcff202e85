"""The guard for data in pods refuses when it cannot look, and knows about uploads and node-local volumes."""

from __future__ import annotations

import os
import shutil
import subprocess
import time
from datetime import UTC, datetime

import pytest

from holdfast.clusters.existing import ExistingProvider
from holdfast.commands.profile_check.check import check
from holdfast.commands.profile_check.fault_plan.listing import add_fault_list
from holdfast.kube import ApiError, Cluster, Unreachable
from holdfast.kube.errors import Forbidden
from holdfast.kube.execution import ExecResult
from holdfast.scenario.guards.pod_data.scan import end_of_startup, parse_scan, scan_command
from support.tests.discovery.arrangements import NS
from support.tests.scenario.test_pod_data import (
    CLAIM,
    EMPTY_DIR,
    POD,
    SQLITE,
    WRITE,
    fault,
    findings,
    install,
    profile,
    refusal,
)

NO_SHELL = ApiError(500, "command did not run", 'exec: "sh": executable file not found in $PATH')
HOST_PATH = {"hostPath": {"path": "/srv/books"}}
POSTGRES = [{"name": "DATABASE_URL", "value": "postgres://db/books"}]
UPLOAD = {"actions": {"attaches a cover": {"post": "/covers", "files": {"cover": {"name": "a.txt", "text": "a"}}}}}


def running(monkeypatch, answer, path="/app/uploads", volume=EMPTY_DIR, **settings):
    """Install a website with a volume at this path, whose container answers each command with `answer`."""

    def execute(_cluster, _namespace, _pod, command, **_):
        if isinstance(answer, Exception):
            raise answer
        return ExecResult(answer, "", 0)

    api = install(volume, **settings)
    pod = api.get("pods", POD, NS)
    if volume:
        pod["spec"]["volumes"] = [{"name": "extra", **volume}]
        pod["spec"]["containers"][0]["volumeMounts"] = [{"name": "extra", "mountPath": path}]
    pod["status"]["containerStatuses"] = [{"name": "books", "started": True}]
    monkeypatch.setattr(Cluster, "exec", execute)
    monkeypatch.setattr("holdfast.scenario.guards.pod_data.guard.attach_caveat", lambda _: None)
    return api


def plan_of_shutdown(api, **keys):
    """Return the last line that `profile check` prints about the fault that deletes a pod."""
    platform = ExistingProvider([], "")
    checked = check(api.cluster(), platform, "books.yaml", profile(**keys))
    lines = [line.strip() for line in add_fault_list(checked, platform, "no observer").lines()]
    return lines[lines.index("WB-102: a pod of the website is shut down") + 2]


@pytest.mark.parametrize(
    ("answer", "keys"),
    [
        (NO_SHELL, {}),
        ("", {}),
        (Forbidden(403, "Forbidden", "cannot create pods/exec"), {}),
        (Unreachable(0, "command timed out", ""), {}),
        ("empty /app/uploads", {"lacks": {"exec": "Forbidden by policy."}}),
    ],
    ids=["no shell", "no output", "denied", "timeout", "lacks.exec"],
)
def test_a_data_folder_that_cannot_be_searched_keeps_its_pod(monkeypatch, answer, keys):
    api = running(monkeypatch, answer)
    assert "/app/uploads cannot be searched" in refusal(api, **keys)
    assert plan_of_shutdown(api, **keys) == "not injected, because of [unsearched-data-folder]"
    assert not refusal(api, fault("processes-killed"), **keys)
    assert not refusal(api, workload={"stateless": "It holds only thumbnails."}, **keys)


@pytest.mark.parametrize("path", ["/tmp", "/var/run", "/var/cache/app", "/var/lib/nginx", "/data/tmp", "/srv/www"])
def test_a_distroless_pod_with_scratch_space_is_not_refused(monkeypatch, path):
    api = running(monkeypatch, NO_SHELL, path)
    assert not refusal(api)
    assert "not injected" not in plan_of_shutdown(api)
    assert "unsearched-data-folder" not in findings(api)  # as `init` reports them


def test_a_folder_under_var_lib_must_be_searched(monkeypatch):
    assert "cannot be searched" in refusal(running(monkeypatch, NO_SHELL, "/var/lib/books"))


def test_a_data_folder_that_is_seen_to_be_empty_is_only_a_warning(monkeypatch):
    api = running(monkeypatch, "empty /app/uploads")
    assert not refusal(api)
    assert "/app/uploads is an emptyDir" in findings(api)["ephemeral-volume"].text


@pytest.mark.parametrize(("image", "is_refused"), [("books-php:1", True), ("elastic/filebeat:8", False)])
def test_the_data_folder_of_a_second_container_counts_unless_it_ships_logs(monkeypatch, image, is_refused):
    api = running(monkeypatch, "filled /app/uploads", image=image)
    api.get("pods", POD, NS)["spec"]["containers"].insert(0, {"name": "proxy"})
    assert bool(refusal(api, workload={"container": "proxy"})) is is_refused


def test_a_host_path_is_persistent_only_for_a_pod_that_is_pinned_to_its_node(monkeypatch):
    api = running(monkeypatch, NO_SHELL, "/data", HOST_PATH, command=SQLITE)
    assert "left behind if the pod moves to another node" in refusal(api)
    assert not refusal(api, fault("processes-killed"))
    spec = api.get("pods", POD, NS)["spec"]
    spec["nodeSelector"] = {"kubernetes.io/hostname": "node-1"}
    assert not refusal(api)

    del spec["nodeSelector"]  # a DaemonSet pins its pods, though its template does not
    terms = [{"matchFields": [{"key": "metadata.name", "operator": "In", "values": ["node-1"]}]}]
    spec["affinity"] = {
        "nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": terms}}
    }
    assert not refusal(api)
    assert "not injected" not in plan_of_shutdown(api)


@pytest.mark.parametrize(
    ("path", "is_refused"), [("/var/log/books", True), ("/srv/books", False), ("/etc/books", False)]
)
def test_a_claim_for_logs_is_no_place_for_what_a_journey_writes(monkeypatch, path, is_refused):
    assert bool(refusal(running(monkeypatch, NO_SHELL, path, CLAIM), site=WRITE)) is is_refused


def test_a_website_that_takes_uploads_needs_a_place_for_them(monkeypatch):
    api = running(monkeypatch, NO_SHELL, volume=None, env=POSTGRES)
    assert "a journey uploads files to library" in refusal(api, fault("processes-killed"), site=UPLOAD)
    assert plan_of_shutdown(api, site=UPLOAD) == "not injected, because of [files-in-container]"
    assert not refusal(api)
    assert not refusal(api, site=UPLOAD, workload={"stateless": "Covers are kept in the database."})
    assert not refusal(install(CLAIM, env=POSTGRES), site=UPLOAD)
    assert not refusal(install(env=[*POSTGRES, {"name": "AWS_STORAGE_BUCKET_NAME", "value": "covers"}]), site=UPLOAD)
    assert not refusal(install(env=POSTGRES, securityContext={"readOnlyRootFilesystem": True}), site=UPLOAD)


@pytest.mark.parametrize(
    "folder",
    [
        "/app/uploads",
        "/data/packages",
        "/wiki",
        "/home/app/.notes",
        "/app/static/uploads",
        "/etc/links/data",
        "/work/data",
        "/srv/static-site",
    ],
)
def test_new_files_outside_any_volume_are_protected_whatever_their_folder_is_called(monkeypatch, folder):
    api = running(monkeypatch, f"changed {folder}/\nend of scan", volume=None)
    assert "files-in-container" in findings(api)
    assert "erased by a restart" in refusal(api, fault("processes-killed"))
    assert not refusal(api, workload={"stateless": "They are only a copy."})


@pytest.mark.parametrize(
    "folder",
    [
        *("/tmp/uploads", "/etc", "/etc/nginx/conf.d", "/var/log/app", "/app/.next/server", "/app/static/CACHE/js"),
        *("/var/www/storage/framework/views", "/var/lib/php/sessions", "/usr/local/tomcat/work/Catalina"),
        *("/opt/bitnami/nginx/conf", "/app/flask_session", "/var/lib/nginx/body", "/app/staticfiles/admin"),
    ],
)
def test_what_a_framework_generates_is_no_data(monkeypatch, folder):
    assert not refusal(running(monkeypatch, f"changed {folder}/\nend of scan", volume=None))


@pytest.mark.parametrize(
    ("arguments", "folder", "is_refused"),
    [
        (["--root=/tmp"], "/tmp", True),
        (["--data-dir", "/etc/books"], "/etc/books/covers", True),
        (["--data-dir", "/etc/books"], "/etc/books/cache", False),
        (["--worker-tmp-dir=/tmp"], "/tmp", False),
    ],
)
def test_a_scratch_folder_counts_if_a_setting_puts_the_data_there(monkeypatch, arguments, folder, is_refused):
    api = running(monkeypatch, f"changed {folder}/\nend of scan", volume=None, args=arguments)
    assert bool(refusal(api)) is is_refused


def test_new_files_on_any_ephemeral_volume_are_protected_and_no_customer_is_named(monkeypatch):
    api = running(monkeypatch, "changed /wiki/data/pages/maria/\nend of scan", "/wiki")
    assert "files under /wiki/data/pages were written after start-up, and are on an emptyDir" in refusal(api)
    assert not refusal(api, fault("processes-killed"))
    assert "a journey uploads files" in refusal(api, fault("processes-killed"), site=UPLOAD)
    assert not refusal(running(monkeypatch, "changed /wiki/pages/\nend of scan", "/wiki", CLAIM))


@pytest.mark.parametrize(
    ("ready", "restarts", "on_volume", "end"),
    [(100, 0, False, 105), (185, 0, True, 185), (900, 0, False, 105), (130, 1, False, 130), (130, 1, True, 15)],
    ids=["no probe", "probe", "ready again", "restarted", "volume of a restarted container"],
)
def test_the_startup_ends_when_the_pod_first_becomes_ready(ready, restarts, on_volume, end):
    def at(seconds):
        return datetime.fromtimestamp(seconds, UTC).isoformat()

    times = {"Initialized": 10, "ContainersReady": ready}
    conditions = [
        {"type": kind, "status": "True", "lastTransitionTime": at(seconds)} for kind, seconds in times.items()
    ]
    container = {"name": "books", "restartCount": restarts, "state": {"running": {"startedAt": at(100)}}}
    spec = {"containers": [{"readinessProbe": {"initialDelaySeconds": 30}}]}
    pod = {"spec": spec, "status": {"conditions": conditions, "containerStatuses": [container]}}
    assert end_of_startup(pod, "books", on_volume=on_volume) == end


@pytest.mark.process
def test_a_shell_without_find_reports_only_folders_with_files_from_after_the_startup(tmp_path, tmp_path_factory):
    programs = tmp_path_factory.mktemp("bin")
    for name in ("sh", "date"):
        (programs / name).symlink_to(shutil.which(name))
    written_at = {
        "app/from-image.py": 1000,
        "app/settings.json": 2000,
        "app/server.log": 3000,
        "config/rendered.yaml": 1999,
        "my wiki/pages/from-image.txt": 1000,
        "my wiki/pages/new.txt": 2001,
        "packages/a.whl": 3000,
        "packages/b.whl": 3000,
    }
    for name, seconds in written_at.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text("content")
        os.utime(tmp_path / name, (seconds, seconds))
    command = scan_command([str(tmp_path)], [], 2000)
    output = subprocess.run(command, env={"PATH": str(programs)}, capture_output=True, text=True, check=True).stdout
    assert output.splitlines()[:-1] == [f"changed {tmp_path}/my wiki/pages/", f"changed {tmp_path}/packages/"]
    assert parse_scan(output) == {f"{tmp_path}/my wiki/pages/": True, f"{tmp_path}/packages/": True}


@pytest.mark.process
def test_find_reports_deep_files_and_restored_ones(tmp_path):
    def restore(*names):
        for name in names:
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_text("content")
            os.utime(tmp_path / name, (1000, 1000))

    restore("app/from-image.py")
    startup_end = int(time.time())
    time.sleep(1.1)  # a change time cannot be set
    restore("restored/.notes", "1/2/3/4/5/6/7/8/deep.txt", "app/server.log", "app/cache/page.html")
    command = scan_command([str(tmp_path)], [], startup_end)
    output = subprocess.run(command, capture_output=True, text=True, check=True).stdout
    assert parse_scan(output) == {f"{tmp_path}/restored/": True, f"{tmp_path}/1/2/3/4/5/6/7/8/": True}
