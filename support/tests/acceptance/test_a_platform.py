"""The embedded platform as a user meets it: it comes up whatever was left, and nothing can leak out of it."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from holdfast.base.errors import ExitCode
from holdfast.base.paths import state_dir
from holdfast.facts.folders import reports_dir
from holdfast_lab.addons import has_metrics
from holdfast_lab.embedded import images
from holdfast_lab.embedded.layout import BRIDGE, TEST_RANGE
from holdfast_lab.embedded.platform import EmbeddedProvider
from holdfast_lab.recipes import PREFIX
from support.tests.acceptance import first_report
from support.tests.acceptance.conftest import HOLDFAST, Run
from support.tests.fresh_machine import without_uv

pytestmark = pytest.mark.acceptance


@pytest.mark.around
@pytest.mark.every_time
def test_the_embedded_run_of_the_readme_ends_with_a_green_smoke_and_a_report(run: Run, tmp_path) -> None:
    if (state_dir() / "kubeconfig").exists():  # examples of earlier work would take the CPU from every later test
        down = run(HOLDFAST, "down")
        assert down.code == 0, down.problem
    began, folders = time.time(), EmbeddedProvider().folders
    environment = without_uv(tmp_path) | {"KUBECONFIG": None}
    if shutil.which("dockerd"):  # the later tests need the embedded cluster
        environment["DOCKER_CONTEXT"] = "none"
    ran = run("bash", "-c", first_report.first_run(), env=environment)
    assert ran.code == 0, ran.problem
    assert re.search(r"All \d+ scenarios passed", ran.text), ran.text
    assert (reports_dir() / "latest" / "index.html").stat().st_mtime > began
    assert "8 of 8 tests kept" in (reports_dir() / "latest" / "index.html").read_text()
    if EmbeddedProvider().route.name == "prebuilt":
        assert "Go modules" not in ran.text, "nothing is compiled"
    if not has_metrics(folders):
        assert re.search(r"Skipped JS-1003, JS-851: .*`holdfast up --add metrics-server`", ran.text), ran.text


def test_up_brings_everything_up_whatever_an_earlier_run_left(run: Run) -> None:
    up = run(HOLDFAST, "up")
    assert up.code == 0, up.problem


def test_two_ups_at_once_do_not_hurt_each_other(run: Run) -> None:
    with ThreadPoolExecutor() as pool:
        ups = [pool.submit(run, HOLDFAST, "up") for _ in range(2)]
    assert [up.result().code for up in ups] == [0, 0]


@pytest.mark.every_time
def test_status_and_kubectl_answer(run: Run) -> None:
    assert "embedded: ready" in run(HOLDFAST, "status").text
    nodes = json.loads(run(HOLDFAST, "kubectl", "get", "nodes", "-o", "json").text)["items"]
    assert [node["metadata"]["name"] for node in nodes] == ["holdfast-1", "holdfast-2", "holdfast-3"]


@pytest.mark.every_time
def test_a_cluster_is_not_recreated_for_another_size(run: Run) -> None:
    refused = run(HOLDFAST, "up", "--nodes", "1")
    assert refused.code == ExitCode.CONFLICT, refused.problem
    assert "The cluster has 3 nodes, and must be recreated to have 1." in refused.text
    assert "embedded: ready" in run(HOLDFAST, "status").text


@pytest.mark.every_time
def test_nothing_of_the_cluster_can_leak_out() -> None:
    """No packet is sent: the kernel is asked where it would send one."""
    machines = EmbeddedProvider()._containers()
    for node in machines.nodes:
        routes = machines.podman.exec(node.name, ["ip", "route"])
        assert "default" not in routes, f"{node.name} has a way out: {routes}"
        # 192.0.2.1 stands for any host of the world (RFC 5737).
        asked = machines.podman.exec(node.name, ["sh", "-c", "ip route get 192.0.2.1 2>&1 || true"])
        assert "unreachable" in asked
    holes = subprocess.run(
        ["ip", "route", "show", "type", "blackhole"], capture_output=True, text=True, check=True
    ).stdout
    assert TEST_RANGE in holes, (
        "without the black hole the cluster's addresses leave the machine while the bridge is gone"
    )
    forwarded = subprocess.run(
        ["ip", "-json", "link", "show", "master", BRIDGE], capture_output=True, text=True, check=True
    )
    assert {link["ifname"] for link in json.loads(forwarded.stdout)} == {"hf-1", "hf-2", "hf-3"}


def test_no_store_waits_for_the_disk_of_the_host(run: Run) -> None:
    """Otherwise a program that writes much, of whomever, holds up every confirmed write for a second."""
    machines = EmbeddedProvider()._containers()
    mounts = [
        line
        for node in machines.nodes
        for line in machines.podman.exec(node.name, ["cat", "/proc/1/mounts"]).splitlines()
        if line.startswith("/dev/loop")
    ]
    shop = [line for line in mounts if "_jewelry-shop_" in line]
    assert len(shop) == 10, "three each of PostgreSQL, Redis and Sentinel, and the backup's repository"
    assert [line for line in mounts if "nobarrier" not in line] == []
    etcd = run(HOLDFAST, "kubectl", "get", "pods", "-n", "kube-system", "-l", "component=etcd", "-o", "yaml").text
    assert "--unsafe-no-fsync=true" in etcd


def test_an_unknown_outside_name_is_refused_at_once(run: Run) -> None:
    script = (
        "import socket, time\nt = time.monotonic()\n"
        "try: socket.getaddrinfo('www.example.org', 80)\nexcept OSError: print(time.monotonic() - t)"
    )
    asked = run(HOLDFAST, "kubectl", "-n", "jewelry-shop", "exec", "deploy/django", "--", "python3", "-c", script)
    assert float(asked.text.strip().splitlines()[-1]) < 2.0, asked.text  # seconds; forwarding to nobody would take 6


def test_an_image_of_the_user_reaches_every_node(run: Run, tmp_path) -> None:
    platform, name = EmbeddedProvider(), "localhost/of-a-user:1"
    store, machines = images.build_store(platform.folders), platform._containers()
    store("tag", f"{PREFIX}/pause:3.10.2", name)
    store("save", "--output", tmp_path / "site.tar", name)
    loaded = run(HOLDFAST, "load", str(tmp_path / "site.tar"))
    assert loaded.code == 0, loaded.problem
    for node in machines.nodes:
        assert name in machines.podman.exec(node.name, ["ctr", "--namespace", "k8s.io", "images", "list"])
