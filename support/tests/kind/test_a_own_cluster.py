"""The cluster that holdfast creates. The tests run in this order, on the one that the README's command leaves."""

from __future__ import annotations

import re

import pytest

from holdfast.base.errors import ExitCode
from support.tests.acceptance import first_report
from support.tests.acceptance.conftest import assert_refused
from support.tests.docker_host import layout

pytestmark = pytest.mark.acceptance

NODES = "holdfast-control-plane holdfast-worker holdfast-worker2"
ADDRESSES = f"docker inspect --format '{{{{range .NetworkSettings.Networks}}}}{{{{.IPAddress}}}}{{{{end}}}}' {NODES}"
# The user works with another cluster, at a port where nothing listens.
OTHER_KUBECONFIG = """\
{current-context: work, contexts: [{name: work, context: {cluster: work}}],
 clusters: [{name: work, cluster: {server: "https://127.0.0.1:1"}}]}
"""


def assert_all_kept(laptop, arguments: str) -> None:
    output = laptop.succeed(f"holdfast test {arguments}")
    assert re.search(r"^(All \d+ scenarios|1 scenario) passed", output, re.MULTILINE), output


def ready_nodes(laptop) -> list[str]:
    names = []
    for node in laptop.objects("nodes"):
        if {"type": "Ready", "status": "True"}.items() <= node["status"]["conditions"][-1].items():
            names.append(node["metadata"]["name"])
    return names


def test_the_first_command_of_the_readme_needs_only_python_and_docker(laptop):
    laptop.succeed(f"mkdir ~/.kube && cat > ~/.kube/config <<'END'\n{OTHER_KUBECONFIG}END")
    output = laptop.succeed(first_report.first_run(), HOLDFAST_PLATFORM="")
    assert re.search(r"All \d+ scenarios passed", output), output
    assert "8 of 8 tests kept" in (laptop.clone / "reports/latest/index.html").read_text()
    assert (laptop.home / ".kube/config").read_text() == OTHER_KUBECONFIG
    others = "find ~ -name 'holdfast*' -prune -o -type f -print"
    assert laptop.succeed(others).split() == [f"{laptop.home}/.kube/config"], "only holdfast's folders have changed"
    assert ready_nodes(laptop) == NODES.split()


def test_the_chosen_subnets_are_used_and_the_network_plugin_has_no_limit(laptop):
    (service,) = laptop.objects("services -n default")
    assert service["spec"]["clusterIP"] == layout.SERVICE_SUBNET.replace(".0/20", ".1")
    assert layout.POD_SUBNET.replace("/19", "/24") in [node["spec"]["podCIDR"] for node in laptop.objects("nodes")]
    (kindnet,) = laptop.objects("daemonsets -n kube-system --field-selector metadata.name=kindnet")
    assert "limits" not in kindnet["spec"]["template"]["spec"]["containers"][0]["resources"]


def test_the_control_plane_node_has_twice_the_cpu_shares_of_a_worker(laptop):
    shares = laptop.succeed(f"docker inspect --format {{{{.HostConfig.CpuShares}}}} {NODES}")
    assert shares.split() == ["6144", "3072", "3072"]


def test_the_volume_provisioner_has_a_higher_rate_limit(laptop):
    (provisioner,) = laptop.objects("pods -n local-path-storage -l app=local-path-provisioner")
    assert "--kube-client-qps=50" in provisioner["spec"]["containers"][0]["args"]


def test_a_stopped_docker_is_named_within_seconds(laptop):
    ran = laptop.run("holdfast test --tags @smoke", DOCKER_HOST=f"unix://{laptop.home}/stopped.sock")
    assert_refused(ran, ExitCode.NO_PLATFORM, "Start Docker")


def test_the_shops_end_to_end_tests_pass(laptop):
    output = laptop.succeed("holdfast test --tags @jewelry-shop.e2e")
    assert re.search(r"^All \d+ scenarios passed", output, re.MULTILINE), output
    assert set(re.findall(r"Skipped (.*?):", output)) <= {"JS-852"}, "only the load spike may need a faster host"


@pytest.mark.parametrize("promise", ["JS-511", "JS-512"], ids=["power cut", "network cut"])
def test_the_shop_survives_the_loss_of_a_node(laptop, promise):
    assert_all_kept(laptop, f"--tags @{promise}")


def test_up_restarts_stopped_nodes_with_their_addresses_and_waits_for_them(laptop):
    addresses = laptop.succeed(ADDRESSES)
    laptop.succeed(f"docker kill {NODES}")
    assert "all nodes are off" in laptop.run("holdfast status").text
    laptop.succeed("holdfast up")
    assert "kind: ready" in laptop.succeed("holdfast status")
    assert ready_nodes(laptop) == NODES.split()
    assert laptop.succeed(ADDRESSES) == addresses


def test_the_node_agent_shows_that_a_cut_off_primary_loses_asynchronous_writes(laptop):
    ran = laptop.run("holdfast test --profile patroni --tags @PG-113")
    assert ran.code == ExitCode.PROMISE_BROKEN, ran.problem
    assert re.search(r"stops confirming writes within \d+ seconds ... passed", ran.text)
    assert "no synchronous replica; confirmed writes missing" in ran.text


def test_down_leaves_no_container_and_no_volume(laptop):
    laptop.succeed("holdfast down")
    assert laptop.succeed("docker ps --all --quiet; docker volume ls --quiet") == ""
    assert list((laptop.home / ".local/share/holdfast").glob("*kind*")) == []


def test_a_remote_daemon_without_buildkit_will_do(laptop):
    remote = {"DOCKER_HOST": f"tcp://{layout.DAEMON_ADDRESS}:{layout.DAEMON_PORT}", "DOCKER_BUILDKIT": "0"}
    try:
        output = laptop.succeed("holdfast test --nodes 1 --profile django --tags @smoke", **remote)
        assert "building the image django" in output
        assert f"https://{layout.DAEMON_ADDRESS}:" in laptop.succeed("holdfast status", **remote)
    finally:
        laptop.succeed("holdfast down", **remote)
