"""`holdfast up` and `down` delete only what holdfast has created, and never recreate a cluster by themselves."""

import json
import os
import subprocess
import sys
from argparse import Namespace
from unittest.mock import MagicMock

import pytest

from holdfast import cli
from holdfast.base.errors import ExitCode, Refusal
from holdfast.observer import presence
from holdfast.programs import cache, go
from holdfast_lab import bring_up, commands, node_faults, reservation
from holdfast_lab.embedded import host, nodes, platform
from holdfast_lab.embedded.platform import EmbeddedProvider
from holdfast_lab.embedded.podman import Podman

CLUSTER_FILES = [
    "kubeconfig",
    "bootstrap-token",
    "podman/containers.conf",
    "nodes/holdfast-1/etcd/member",
    "outside/pages/secrets.json",
]
USERS_FILES = ["orders.db", "photos/cat.jpg", "nodes/inventory.txt", "outside/garden/plan.txt", "kind-kubeconfig"]


def write(folder, names):
    for name in names:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(name)


def files_in(folder):
    return {str(path.relative_to(folder)) for path in folder.rglob("*") if path.is_file()}


def write_cluster(folder, **record):
    write(folder, CLUSTER_FILES)
    (folder / "cluster.json").write_text(json.dumps({"nodes": 1, "made_of": "current", "complete": True} | record))


@pytest.fixture
def data(monkeypatch, tmp_path):
    """One folder for both the state and the cache, on a host whose containers and network are fakes."""
    folder = tmp_path / "data"
    folder.mkdir()
    for name, value in {"STATE": folder, "CACHE": folder, "PLATFORM": "embedded"}.items():
        monkeypatch.setenv(f"HOLDFAST_{name}", str(value))
    for module in (nodes, platform, host):
        monkeypatch.setattr(module, "RUN_DIR", tmp_path / "run")
    monkeypatch.setattr(node_faults, "CGROUP_ROOT", tmp_path / "cgroup")
    monkeypatch.setattr(nodes, "remove_cgroups", lambda: None)
    monkeypatch.setattr(host, "require_root", lambda: None)
    monkeypatch.setattr(platform, "network", MagicMock())
    monkeypatch.setattr(platform.platform_images, "prepare", lambda candidates, *_, **__: candidates[0])
    monkeypatch.setattr(Podman, "__call__", lambda *_, **__: "")
    monkeypatch.setattr(EmbeddedProvider, "_cluster_digest", staticmethod(lambda _: "current"))
    monkeypatch.setattr(EmbeddedProvider, "_bring_up", MagicMock())
    return folder


def down(*, purge=False):
    return commands.down(Namespace(setups=[], purge=purge))


@pytest.mark.parametrize("purge", [False, True])
@pytest.mark.process
def test_down_deletes_the_cluster_and_keeps_the_users_files(data, purge):
    write(data, USERS_FILES)
    write_cluster(data)
    down(purge=purge)
    assert files_in(data) == set(USERS_FILES)


@pytest.mark.parametrize("record", ["", "[3]", '{"name": "production", "nodes": 3}'])
def test_files_with_the_clusters_names_are_not_touched_without_its_record(data, record):
    write(data, CLUSTER_FILES)
    if record:
        (data / "cluster.json").write_text(record)
    before = files_in(data)
    down(purge=True)
    with pytest.raises(Refusal, match="nodes already exists, and nothing shows that holdfast created it") as refused:
        EmbeddedProvider().up()
    assert (refused.value.exit_code, files_in(data)) == (ExitCode.UNSAFE_TARGET, before)


def test_an_empty_folder_of_the_user_stays(data):
    down(purge=True)
    assert data.is_dir()


@pytest.mark.process
def test_up_after_an_interrupted_one_deletes_only_its_remains(data):
    write(data, ["orders.db"])
    write_cluster(data, complete=False)
    EmbeddedProvider().up()
    assert files_in(data) == {"orders.db"}
    EmbeddedProvider._bring_up.assert_called_once()


def test_an_outdated_cluster_is_not_recreated(data):
    write_cluster(data, made_of="outdated")
    with pytest.raises(Refusal, match=r"must be recreated.*`holdfast down`") as refused:
        EmbeddedProvider().up(1)
    assert (refused.value.exit_code, files_in(data)) == (ExitCode.CONFLICT, {*CLUSTER_FILES, "cluster.json"})


def test_a_cluster_is_not_recreated_for_another_size(data):
    write_cluster(data)
    with pytest.raises(Refusal, match="has 1 node, and must be recreated to have 3"):
        bring_up.up(list, 3, EmbeddedProvider(), MagicMock())
    assert files_in(data) == {*CLUSTER_FILES, "cluster.json"}


@pytest.mark.parametrize(("arguments", "existing", "expected"), [([], 1, 1), ([], 0, 3), (["--nodes", "1"], 0, 1)])
def test_up_keeps_the_size_of_the_cluster(data, monkeypatch, arguments, existing, expected):
    monkeypatch.setattr(bring_up, "delivery", MagicMock())
    monkeypatch.setattr(commands, "other_cluster_warning", lambda _: "")
    if existing:
        write_cluster(data, nodes=existing)
    assert cli.main(["up", *arguments]) == ExitCode.OK
    assert EmbeddedProvider._bring_up.call_args.args[0] == expected


def test_down_is_refused_while_holdfast_test_runs(data):
    write_cluster(data)
    with reservation.reserved_for("the run r1", print), pytest.raises(Refusal, match="in use by the run r1"):
        down()
    assert files_in(data) == {*CLUSTER_FILES, "cluster.json"}


def heartbeats(monkeypatch, age_at):
    """Let the cluster have one run, whose last heartbeat is `age_at(seconds since now)` old."""
    slept = []
    monkeypatch.setattr(reservation, "SYSTEM_CLOCK", MagicMock(now=lambda: sum(slept), sleep=slept.append))
    monkeypatch.setattr(reservation.Cluster, "connect", MagicMock())
    monkeypatch.setattr(
        presence, "entries", lambda _: [presence.HeartbeatEntry("r1", ["shop"], [], False, age_at(sum(slept)))]
    )


def test_down_is_refused_while_behave_or_a_watch_sends_heartbeats(data, monkeypatch):
    write_cluster(data)
    heartbeats(monkeypatch, lambda seconds: seconds % 5)
    with pytest.raises(Refusal, match="in use by the run r1") as refused:
        down()
    assert (refused.value.exit_code, files_in(data)) == (ExitCode.CONFLICT, {*CLUSTER_FILES, "cluster.json"})


@pytest.mark.process
def test_down_works_right_after_a_run_was_killed(data, monkeypatch):
    write_cluster(data)
    heartbeats(monkeypatch, lambda seconds: seconds)
    down()
    assert files_in(data) == set()


def build(path):
    return cache.build_once(path, lambda unfinished: unfinished.write_text("built"))


def test_purge_deletes_what_holdfast_built_and_names_the_rest(data, capsys, monkeypatch):
    monkeypatch.setenv("HOLDFAST_STATE", str(data.with_name("state")))
    users_files = ["archives/taxes-0123456789ab.tar", "images/cat.jpg", "orders.db"]
    write(data, users_files)
    for name in ("archives/shop-0123456789ab.tar", "programs/vegeta-0123456789ab", "report-0123"):
        build(data / name)
    cache.mark_if_new(data / "images")
    down(purge=True)
    assert files_in(data) == set(users_files)
    assert "nothing shows that holdfast created them: archives, images, orders.db." in capsys.readouterr().err


def test_the_cache_of_an_existing_embedded_cluster_is_not_purged(data):
    write_cluster(data)
    built = build(data / "debian/node-0123456789ab")
    with pytest.raises(Refusal, match="the embedded cluster needs it"):
        EmbeddedProvider().purge()
    assert built.exists()


def test_pruning_deletes_only_old_results_of_holdfast(tmp_path):
    write(tmp_path, ["thesis.tar.gz"])
    os.utime(tmp_path / "thesis.tar.gz", (0, 0))
    for age, name in enumerate("abc"):
        os.utime(build(tmp_path / f"{name}.tar.gz"), (100 - age, 100 - age))
    cache.keep_newest(tmp_path / "a.tar.gz", "*.tar.gz", count=2)
    assert {path.name for path in tmp_path.glob("[!.]*")} == {"a.tar.gz", "b.tar.gz", "thesis.tar.gz"}


def test_the_users_own_go_cache_survives_a_build(tmp_path, monkeypatch):
    monkeypatch.setattr(go.toolchain, "find", lambda *_: tmp_path / "go")
    (tmp_path / "go.mod").write_text("go 1.24\n")
    write(tmp_path / "cache", ["go-build/theirs"])
    go.Go.for_module(tmp_path, tmp_path / "cache", MagicMock())
    write(tmp_path / "cache", ["go-mod/ours"])
    go.remove_caches(tmp_path / "cache")
    assert files_in(tmp_path / "cache") == {"go-build/theirs"}


IN_OWN_NETWORK = """
import json, subprocess, sys
from holdfast.base.errors import Refusal
from holdfast_lab.embedded import network

subprocess.run(sys.argv[1], shell=True, check=True)
try:
    network.up()
except Refusal as refusal:
    print(refusal)
subprocess.run(sys.argv[2], shell=True, check=True)
network.down()
print(*sorted(link["ifname"] for link in json.loads(subprocess.check_output(["ip", "-json", "link"]))))
"""


def up_and_down(before, meanwhile):
    command = ["unshare", "--net", sys.executable, "-c", IN_OWN_NETWORK, before, meanwhile]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


@pytest.mark.servers
def test_somebody_elses_bridge_of_the_same_name_is_neither_used_nor_deleted():
    output = up_and_down("ip link add holdfast0 type bridge", "true")
    assert "holdfast0 already exists, and nothing shows that holdfast created it" in output
    assert "holdfast0" in output.splitlines()[-1].split()


@pytest.mark.servers
def test_down_deletes_the_bridge_and_only_holdfasts_ports():
    add_ports = "for name in hf-1 theirs; do ip link add $name master holdfast0 type veth; done"
    assert {"holdfast0", "hf-1", "theirs"} & set(up_and_down("true", add_ports).split()) == {"theirs"}
