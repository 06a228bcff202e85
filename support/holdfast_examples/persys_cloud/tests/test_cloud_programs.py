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
from real_cloud import JOB, SERVERS, Cloud
from ref_processes import ANYBODY
from ref_testing import until

from support.tests.marks import marks_tests

ORDER = "/workloads/schedule"


@pytest.fixture(scope="module")
@marks_tests("servers")
def cloud() -> Iterator[Cloud]:
    """One cloud for all tests: each has workloads of its own."""
    # Not in pytest's own folder: the path of a socket must be short.
    with tempfile.TemporaryDirectory(prefix="cloud-") as folder, ExitStack() as ending:
        yield Cloud(Path(folder), ending)


def test_a_workload_is_run_stopped_started_and_removed(cloud: Cloud) -> None:
    name = cloud.order(labels={"disk": "hdd"}, volumes=["data:/data"])
    assert cloud.comes_to_be(name, status="Running")["client"] == "customer-anna"
    for wish, state in (("Stopped", "exited"), ("Running", "running")):
        cloud.customer.put(f"/workloads/{name}/desired-state", json={"desiredState": wish}).raise_for_status()
        cloud.comes_to_be(name, status=wish)
        assert cloud.containers(name) == [(SERVERS[1], state)]
    cloud.remove(name)
    assert cloud.containers(name) == []
    until(lambda: not cloud.engine(SERVERS[1]).get("/volumes").json()["Volumes"])


def test_orders_at_both_schedulers_at_once_get_exactly_the_room_that_there_is(cloud: Cloud) -> None:
    operators = [cloud.caller("persys-operator", one.settings["SECURE_PORT"]) for one in cloud.schedulers]
    orders = [cloud.new(resources={"memory_usage": 1200}) for _ in range(10)]  # three fit a server
    with ThreadPoolExecutor(20) as pool:  # each is sent to both
        answers = list(pool.map(lambda one: operators[one % 2].post(ORDER, json=orders[one // 2]).json(), range(20)))
    assert sum(one.get("repeated") is False for one in answers) == 6
    assert {one["error"]["code"] for one in answers if "error" in one} == {"no_suitable_node"}
    cloud.remove(*(one["id"] for one in orders))


@pytest.mark.parametrize(("method", "deed", "repair"), [("POST", "/kill", "Restart"), ("DELETE", "", "Recreate")])
def test_a_lost_container_is_repaired(cloud: Cloud, method: str, deed: str, repair: str) -> None:
    name = cloud.order()
    server = cloud.comes_to_be(name, status="Running")["nodeId"]
    cloud.engine(server).request(method, f"/containers/{name}{deed}")
    cloud.comes_to_be(name, status="Running", lastAction=repair, lastActionSuccess=True)
    assert cloud.containers(name) == [(server, "running")]


def test_a_job_is_left_when_it_has_ended_and_a_program_after_five_repairs(cloud: Cloud) -> None:
    job = cloud.order(image=JOB, envVars={"PRINT_LINES": "2", "EXIT_CODE": "3"}, restartPolicy="no")
    program = cloud.order(image=JOB, envVars={"EXIT_CODE": "4"})
    assert cloud.comes_to_be(program, status="Failed")["statusReason"] == "gave up after 5 repairs, last exit code 4"
    cloud.comes_to_be(job, status="Failed", exitCode=3, lastActionSuccess=None)
    assert cloud.customer.get(f"/workloads/{job}/logs?tail=2").json()["logs"] == ["line 2", "warn"]


def test_compose_files_come_from_a_folder_and_from_a_branch(cloud: Cloud) -> None:
    folder = cloud.order(type="docker-compose", image=None, composeDir="./complex-app")
    address = f"{cloud.github.url}/git/test/repo.git"
    blue, unknown = (cloud.order(type="git-compose", gitRepo=address, branch=one) for one in ("blue", "green"))
    for name, services in ((folder, 2), (blue, 1)):
        cloud.comes_to_be(name, status="Running")
        assert len(cloud.containers(name)) == services
    assert "branch green" in cloud.comes_to_be(unknown, status="Failed")["statusReason"]


def test_the_workloads_of_a_silent_server_move_and_leave_nothing_there(cloud: Cloud) -> None:
    name = cloud.order()
    lost = cloud.comes_to_be(name, status="Running")["nodeId"]
    with cloud.agents[lost].frozen():
        cloud.comes_to_be(name, previousNode=lost)

    def only_where_recorded() -> bool:
        """On a host that stalls, the other server may be taken for silent, too, and the workload moves once more."""
        record, containers = cloud.customer.get(f"/workloads/{name}").json(), cloud.containers(name)
        print(record.get("nodeId"), record.get("status"), record.get("statusReason"), containers)  # noqa: T201
        return containers == [(record.get("nodeId"), "running")]

    until(only_where_recorded)


@pytest.mark.parametrize(
    ("field", "mistake"),
    [
        ("image", {"image": None}),
        ("ports.0", {"ports": ["8080:80"]}),
        ("volumes.0", {"volumes": ["/etc:/data"]}),
        ("branch", {"type": "git-compose", "gitRepo": "http://a/b", "branch": "--upload-pack=x"}),
        ("composeDir", {"type": "docker-compose", "composeDir": "../etc"}),
        ("compose", {"type": "docker-compose", "compose": "services: {a: {image: b, network_mode: host}}"}),
        ("compose", {"type": "docker-compose", "compose": "services: {a: &x {image: b}, c: *x}"}),
    ],
)
def test_a_mistake_is_named_and_nothing_is_stored(cloud: Cloud, field: str, mistake: dict[str, Any]) -> None:
    refusal = cloud.customer.post(ORDER, json=(order := cloud.new(**mistake)))
    assert [one["field"] for one in refusal.json()["error"]["details"]["fields"]] == [field]
    assert cloud.customer.get(f"/workloads/{order['id']}").status_code == 404


def test_strangers_are_refused_and_noted(cloud: Cloud) -> None:
    with pytest.raises(httpx.TransportError):
        cloud.caller("customer-anna", cloud.door, known=False).get("/workloads")
    until(lambda: cloud.gateway.events("tls_refused", reason="self_signed"))
    past_the_gateway = cloud.caller("customer-anna", cloud.schedulers[0].settings["SECURE_PORT"])
    assert past_the_gateway.get("/workloads").json()["error"]["code"] == "caller_not_allowed"
    for url in (f"{cloud.agents[SERVERS[0]].url}/docker/run", f"{cloud.schedulers[0].url}/nodes/register"):
        assert ANYBODY.post(url, json={}).json()["error"]["code"] == "auth_missing"


def test_a_sign_in_is_good_once(cloud: Cloud) -> None:
    link = ANYBODY.get(f"{cloud.gateway.url}/auth/login").json()["URL"]
    back = f"{cloud.gateway.url}/auth/?{urlsplit(ANYBODY.get(link).headers['location']).query}"
    token = ANYBODY.get(back).json()["token"]
    assert ANYBODY.get(back).json()["error"]["code"] == "bad_state"
    assert (
        len(cloud.customer.get("/github/list/repos", headers={"authorization": f"Bearer {token}"}).json()["repos"]) == 2
    )
