"""Tests the platform's services as real processes, as far as that needs no cluster."""

from __future__ import annotations

import secrets
import tempfile
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import pytest
from bud_stack import sim
from bud_stack.cluster.kubernetes import UNITS, parse_quantity
from ref_testing import until

from holdfast_examples.bud_stack.tests.real_platform import NOWHERE, OPERATOR, PASSWORD, Platform
from support.tests.marks import marks_tests

# A running model, as if it had been deployed.
RUNNING = """WITH work AS (INSERT INTO workflow (type, total_steps, status, created_by)
    SELECT 'model_deployment', 6, 'completed', id FROM account LIMIT 1 RETURNING id),
  place AS (INSERT INTO cluster (cluster_id, workflow_id, name, cpu_count, total_nodes, available_nodes)
    SELECT id, id, id, 1, 1, 1 FROM work RETURNING id, workflow_id)
  INSERT INTO endpoint (workflow_id, name, project_id, model_id, cluster_id, replicas, concurrency, url, status)
  SELECT workflow_id, %s, %s, (SELECT id FROM model LIMIT 1), id, 1, 1, %s, 'running' FROM place RETURNING id"""


@pytest.fixture(scope="module")
@marks_tests("servers")
def platform(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Platform]:
    """One platform for all tests, each of which creates its own customers."""
    # The database's user cannot access pytest's temporary folder.
    with tempfile.TemporaryDirectory(prefix="bud-stack-") as folder, ExitStack() as exit_stack:
        Path(folder).chmod(0o755)
        yield Platform(Path(folder), tmp_path_factory.mktemp("platform"), exit_stack)


class Customer:
    """A new customer with a running model and an API key for it."""

    def __init__(self, platform: Platform) -> None:
        self._platform, self.token, self.model = platform, platform.log_in()["access_token"], secrets.token_hex(4)
        project = platform.ask("GET /projects/", self.token).json()["projects"][0]["project"]["id"]
        until(lambda: platform.rows("SELECT 1 FROM model"))
        platform.rows(RUNNING, self.model, project, platform.programs["engine"].url)
        self.key = platform.ask("POST /credentials/", self.token, {"name": "key", "project_id": project}).json()[
            "result"
        ]

    def asks(self, text: str = "Hello", model: str = "") -> int:
        """Send an inference request, and return the HTTP status."""
        question = {"model": model or self.model, "messages": [{"content": text}], "max_tokens": 1}
        return self._platform.ask("POST /v1/chat/completions", self.key["key"], question, "gateway").status_code

    def usage(self) -> list[int]:
        """Return the HTTP status in each of the customer's usage records."""
        response = self._platform.ask(
            "POST /metrics/inferences/list", self.token, {"from_date": "2000-01-01T00:00:00Z"}
        )
        return [record["status_code"] for record in response.json()["items"]]


def test_only_one_concurrent_refresh_succeeds_and_logout_ends_the_session(platform: Platform) -> None:
    session = platform.log_in()
    code = {"refresh_token": session["refresh_token"]}
    with ThreadPoolExecutor(10) as threads:
        statuses = list(
            threads.map(lambda _: platform.ask("POST /auth/refresh-token", body=code).status_code, range(10))
        )
    assert sorted(statuses) == [200] + [401] * 9
    assert platform.ask("GET /users/me", session["refresh_token"]).status_code == 401, "not an access token"
    assert platform.ask("POST /auth/logout", body=code).status_code == 200
    assert platform.ask("GET /users/me", session["access_token"]).json()["error"]["code"] == "session_ended"


def test_api_key_reaches_only_its_own_models_and_each_request_is_recorded_once(platform: Platform) -> None:
    anna, ben = Customer(platform), Customer(platform)
    assert [anna.asks(), anna.asks("#fail"), anna.asks(model=ben.model), ben.asks()] == [200, 502, 404, 200]
    until(lambda: anna.usage() == [200, 502] and ben.usage() == [200])
    assert platform.ask(f"DELETE /credentials/{anna.key['id']}", ben.token).status_code == 403
    assert platform.ask(f"DELETE /credentials/{anna.key['id']}", anna.token).status_code == 200
    until(lambda: anna.asks() == 401)


def test_inference_works_while_redis_is_down_and_is_recorded_afterwards(platform: Platform) -> None:
    anna = Customer(platform)
    assert anna.asks() == 200
    until(anna.usage)
    platform.cache.kill()
    platform.cache.wait()
    assert anna.asks() == 200
    assert platform.log_in()
    platform.start_cache()
    until(lambda: anna.usage() == [200, 200])
    until(lambda: anna.asks() == 200)


def test_workflow_survives_a_crash_fails_with_its_reason_and_ignores_late_messages(platform: Platform) -> None:
    token, service = platform.log_in(OPERATOR)["access_token"], platform.programs["cluster"]
    form = {"step_number": "3", "workflow_total_steps": "3", "name": secrets.token_hex(4), "trigger_workflow": "true"}
    with service.frozen():  # so that the job request is retried after the restart
        response = platform.ask(
            "POST /clusters/clusters", token, data=form, files={"configuration_file": ("a.yaml", NOWHERE)}
        )
    service.kill()
    service.start()
    workflow = response.raise_for_status().json()["workflow_id"]

    def fetch_workflow() -> Any:
        return platform.ask(f"GET /workflows/{workflow}", token).json()

    until(lambda: fetch_workflow()["status"] == "failed")
    assert fetch_workflow()["reason"] == "The cluster is not reachable"
    before, content = fetch_workflow(), {"status": "COMPLETED", "result": {"steps": {}}}
    late = {"id": "late", "data": {"payload": {"workflow_id": workflow, "event": "results", "content": content}}}
    assert platform.ask("POST /notifications", body=late).status_code == 403
    assert platform.ask("POST /notifications", body=late, headers={"x-app-api-token": PASSWORD}).status_code == 200
    assert fetch_workflow() == before
    logs = "".join(program.log() for program in platform.programs.values())
    assert [secret for secret in (PASSWORD, "what-opens-the-cluster", token) if secret in logs] == []


def test_unreachable_cluster_can_be_removed_despite_pending_model_removals(platform: Platform) -> None:
    token, model = platform.log_in(OPERATOR)["access_token"], Customer(platform).model
    mark_deleting = "UPDATE endpoint SET status = 'deleting' WHERE name = %s RETURNING cluster_id"
    cluster = platform.rows(mark_deleting, model)[0]["cluster_id"]
    assert platform.ask(f"POST /clusters/{cluster}/delete-workflow", token).json()["error"]["code"] == "in_use"
    platform.rows("UPDATE cluster SET status = 'not_available' WHERE id = %s RETURNING id", cluster)
    assert platform.ask(f"POST /clusters/{cluster}/delete-workflow", token).status_code == 200


def test_application_stays_ready_and_reports_a_database_outage(platform: Platform) -> None:
    token = platform.log_in()["access_token"]
    platform.database.stop()
    try:
        assert platform.ask("GET /users/me", token).json()["error"]["code"] == "database_unavailable"
        assert platform.programs["app"].ready()
    finally:
        platform.database.start()
    until(lambda: platform.ask("GET /users/me", token).is_success)


def test_the_cheapest_cluster_with_room_comes_first(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(sim, "sabotaged", lambda _: None)
    model = {"need_cpu_m": 20, "need_memory_mi": 64, "capacity": 4, "tokens_per_second": 200, "ttft_ms": 20}

    def cluster(name: str, pods: int, price: float) -> Any:
        capacity = {"cpu_m": 200, "memory_mi": 512, "pods": pods}
        return {"id": name, "status": "available", "free": capacity, "whole": capacity, "price_per_core_hour": price}

    clusters = [cluster("dear", 8, 2), cluster("full", 1, 0.5), cluster("tight", 2, 1), cluster("roomy", 3, 1)]
    result = sim.suggest(
        sim.SimulationRequest(pretrained_model_uri="any", output_tokens=1, concurrency=5), model, clusters
    )
    assert [offer["cluster_id"] for offer in result["recommendations"]] == ["roomy", "tight", "dear"]


@pytest.mark.parametrize(
    ("quantity", "unit", "expected"), [("2", "m", 2000), ("667m", "m", 667), ("1Gi", "Mi", 1024), ("2047Ki", "Mi", 1)]
)
def test_quantities_are_read_as_kubernetes_writes_them(quantity: str, unit: str, expected: int) -> None:
    assert parse_quantity(quantity, UNITS[unit]) == expected
