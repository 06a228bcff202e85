"""Orders, repairs and access, against the cloud's real programs."""

from __future__ import annotations

import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import httpx
import pytest
from ref_processes import HTTP_CLIENT
from ref_testing import until

from holdfast_examples.persys_cloud.tests.real_cloud import JOB, SERVERS, Cloud
from support.tests.marks import marks_tests

ORDER = "/workloads/schedule"


@pytest.fixture(scope="module")
@marks_tests("servers")
def cloud() -> Iterator[Cloud]:
    """One cloud for all tests: each has workloads of its own."""
    # Not in pytest's own folder: the path of a socket must be short.
    with tempfile.TemporaryDirectory(prefix="cloud-") as folder, ExitStack() as exit_stack:
        yield Cloud(Path(folder), exit_stack)


def test_a_workload_is_run_stopped_started_and_removed(cloud: Cloud) -> None:
    name = cloud.order(labels={"disk": "hdd"}, volumes=["data:/data"])
    assert cloud.wait_for_record(name, status="Running")["client"] == "customer-anna"
    for desired_state, state in (("Stopped", "exited"), ("Running", "running")):
        cloud.customer.put(f"/workloads/{name}/desired-state", json={"desiredState": desired_state}).raise_for_status()
        cloud.wait_for_record(name, status=desired_state)
        assert cloud.containers(name) == [(SERVERS[1], state)]
    cloud.remove(name)
    assert cloud.containers(name) == []
    until(lambda: not cloud.engine(SERVERS[1]).get("/volumes").json()["Volumes"])


def test_concurrent_orders_at_both_schedulers_fill_the_capacity_exactly(cloud: Cloud) -> None:
    operators = [cloud.caller("persys-operator", scheduler.settings["SECURE_PORT"]) for scheduler in cloud.schedulers]
    orders = [cloud.order_body(resources={"memory_usage": 1200}) for _ in range(10)]  # three fit a server
    with ThreadPoolExecutor(20) as pool:  # each is sent to both
        responses = list(
            pool.map(lambda index: operators[index % 2].post(ORDER, json=orders[index // 2]).json(), range(20))
        )
    assert sum(response.get("repeated") is False for response in responses) == 6
    assert {response["error"]["code"] for response in responses if "error" in response} == {"no_suitable_node"}
    cloud.remove(*(order["id"] for order in orders))


@pytest.mark.parametrize(("method", "suffix", "repair"), [("POST", "/kill", "Restart"), ("DELETE", "", "Recreate")])
def test_a_lost_container_is_repaired(cloud: Cloud, method: str, suffix: str, repair: str) -> None:
    name = cloud.order()
    server = cloud.wait_for_record(name, status="Running")["nodeId"]
    cloud.engine(server).request(method, f"/containers/{name}{suffix}")
    cloud.wait_for_record(name, status="Running", lastAction=repair, lastActionSuccess=True)
    assert cloud.containers(name) == [(server, "running")]


def test_a_failed_job_is_not_retried_and_a_service_is_given_up_after_five_repairs(cloud: Cloud) -> None:
    job = cloud.order(image=JOB, envVars={"PRINT_LINES": "2", "EXIT_CODE": "3"}, restartPolicy="no")
    program = cloud.order(image=JOB, envVars={"EXIT_CODE": "4"})
    assert (
        cloud.wait_for_record(program, status="Failed")["statusReason"] == "gave up after 5 repairs, last exit code 4"
    )
    cloud.wait_for_record(job, status="Failed", exitCode=3, lastActionSuccess=None)
    assert cloud.customer.get(f"/workloads/{job}/logs?tail=2").json()["logs"] == ["line 2", "warn"]


def test_compose_files_come_from_a_folder_and_from_a_branch(cloud: Cloud) -> None:
    folder = cloud.order(type="docker-compose", image=None, localPath="./complex-app")
    address = f"{cloud.github.url}/git/test/repo.git"
    blue, unknown = (cloud.order(type="git-compose", gitRepo=address, gitBranch=branch) for branch in ("blue", "green"))
    for name, services in ((folder, 2), (blue, 1)):
        cloud.wait_for_record(name, status="Running")
        assert len(cloud.containers(name)) == services
    assert "branch green" in cloud.wait_for_record(unknown, status="Failed")["statusReason"]


def test_the_workloads_of_a_frozen_server_move_and_leave_no_container_behind(cloud: Cloud) -> None:
    name = cloud.order()
    lost = cloud.wait_for_record(name, status="Running")["nodeId"]
    with cloud.agents[lost].frozen():
        cloud.wait_for_record(name, previousNode=lost)

    def only_where_recorded() -> bool:
        """Return whether the workload runs only on the server in its record.

        On a stalling host, the other server may miss heartbeats too, and then the workload moves again.
        """
        record, containers = cloud.customer.get(f"/workloads/{name}").json(), cloud.containers(name)
        print(record.get("nodeId"), record.get("status"), record.get("statusReason"), containers)  # noqa: T201
        return containers == [(record.get("nodeId"), "running")]

    until(only_where_recorded)


@pytest.mark.parametrize(
    ("field", "mistake"),
    [
        ("image", {"image": None}),
        ("command", {"command": "echo 'unclosed"}),
        ("ports.0", {"ports": ["8080:80"]}),
        ("volumes.0", {"volumes": ["/etc:/data"]}),
        ("gitBranch", {"type": "git-compose", "gitRepo": "http://a/b", "gitBranch": "--upload-pack=x"}),
        ("localPath", {"type": "docker-compose", "localPath": "../etc"}),
        ("compose", {"type": "docker-compose", "compose": "services: {a: {image: b, network_mode: host}}"}),
        ("compose", {"type": "docker-compose", "compose": "services: {a: &x {image: b}, c: *x}"}),
    ],
)
def test_an_invalid_order_is_rejected_with_its_field_and_not_stored(
    cloud: Cloud, field: str, mistake: dict[str, Any]
) -> None:
    refusal = cloud.customer.post(ORDER, json=(order := cloud.order_body(**mistake)))
    assert [error["field"] for error in refusal.json()["error"]["details"]["fields"]] == [field]
    assert cloud.customer.get(f"/workloads/{order['id']}").status_code == 404


def test_unauthorised_callers_are_rejected_and_logged(cloud: Cloud) -> None:
    with pytest.raises(httpx.TransportError):
        cloud.caller("customer-anna", cloud.gateway_port, trusted=False).get("/workloads")
    until(lambda: cloud.gateway.events("tls_refused", reason="self_signed"))
    direct_client = cloud.caller("customer-anna", cloud.schedulers[0].settings["SECURE_PORT"])
    assert direct_client.get("/workloads").json()["error"]["code"] == "caller_not_allowed"
    for url in (f"{cloud.agents[SERVERS[0]].url}/docker/run", f"{cloud.schedulers[0].url}/nodes/register"):
        assert HTTP_CLIENT.post(url, json={}).json()["error"]["code"] == "auth_missing"


def test_an_oauth_callback_works_only_once(cloud: Cloud) -> None:
    link = HTTP_CLIENT.get(f"{cloud.gateway.url}/auth/login").json()["URL"]
    callback_url = f"{cloud.gateway.url}/auth/?{urlsplit(HTTP_CLIENT.get(link).headers['location']).query}"
    token = HTTP_CLIENT.get(callback_url).json()["token"]
    assert HTTP_CLIENT.get(callback_url).json()["error"]["code"] == "bad_state"
    assert (
        len(cloud.customer.get("/github/list/repos", headers={"authorization": f"Bearer {token}"}).json()["repos"]) == 2
    )
