"""If DAPR_URL is empty, the services store messages and shared state directly in Redis, in Dapr's format."""

from __future__ import annotations

import json
import secrets
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

import pytest
import yaml
from bud_stack import direct, messages, sidecar
from ref_testing import PYTHON, until

from holdfast_examples.bud_stack.tests.real_platform import HOME, NOWHERE, OPERATOR, Platform
from support.tests.marks import marks_tests

GROUP = "budapp"
INSERT_WORKFLOW = """INSERT INTO workflow (type, total_steps, created_by, triggered_at, accepted_at)
  SELECT 'cluster_onboarding', 3, id, now(), now() FROM account WHERE email = %s RETURNING id::text"""


@pytest.fixture(scope="module")
@marks_tests("servers")
def platform(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Platform]:
    """One platform for all tests, each of which creates its own workflows."""
    # The database's user cannot access pytest's temporary folder.
    with tempfile.TemporaryDirectory(prefix="bud-stack-") as folder, ExitStack() as exit_stack:
        Path(folder).chmod(0o755)
        yield Platform(Path(folder), tmp_path_factory.mktemp("platform"), exit_stack, sidecars=False)


class Workflow:
    """A workflow, as the operator sees it. Unless `submitted`, it exists only in the application's database."""

    def __init__(self, platform: Platform, *, submitted: bool = False) -> None:
        self._platform, self._token = platform, platform.log_in(OPERATOR)["access_token"]
        self.id: str = self._submit() if submitted else platform.rows(INSERT_WORKFLOW, OPERATOR)[0]["id"]

    def _submit(self) -> Any:
        form = {"step_number": "3", "workflow_total_steps": "3", "trigger_workflow": "true"}
        form, files = form | {"name": secrets.token_hex(4)}, {"configuration_file": ("a.yaml", NOWHERE)}
        response = self._platform.ask("POST /clusters/clusters", self._token, data=form, files=files)
        return response.raise_for_status().json()["workflow_id"]

    def shown(self) -> Any:
        return self._platform.ask(f"GET /workflows/{self.id}", self._token).raise_for_status().json()

    def has_failed(self) -> bool:
        return bool(self.shown()["status"] == "failed")

    def eta(self) -> Any:
        (events,) = self.shown()["workflow_steps"].values()
        return events["eta"]

    def end(self, status: str = "FAILED") -> None:
        """Add the workflow's final message to the stream."""
        payload = {"workflow_id": self.id, "event": "results", "content": {"status": status, "result": {"steps": {}}}}
        send(self._platform, json.dumps({"id": secrets.token_hex(4), "data": {"payload": payload}}))

    @contextmanager
    def locked(self) -> Iterator[None]:
        with self._platform.connection() as connection:
            connection.execute("SELECT 1 FROM workflow WHERE id = %s FOR UPDATE", [self.id])
            yield


def send(platform: Platform, text: str) -> None:
    platform.run_redis("XADD", sidecar.PROGRESS, "*", "data", text)


def events(platform: Platform, topic: str, mark: str) -> list[Any]:
    """Return the stream's CloudEvents that contain the text `mark`."""
    texts = [text for _, (field, text) in platform.run_redis("XRANGE", topic, "-", "+") if field == "data"]
    return [json.loads(text) for text in texts if mark in text]


def pending(platform: Platform) -> Any:
    """Return how many messages the consumer group has read but not acknowledged."""
    return platform.run_redis("XPENDING", sidecar.PROGRESS, GROUP)[0]


@contextmanager
def redis_down(platform: Platform) -> Iterator[None]:
    """Kill Redis, and restart it without its data on exit."""
    platform.cache.kill()
    platform.cache.wait()
    try:
        yield
    finally:
        platform.start_cache()
        until(lambda: consumer_group_exists(platform))


def consumer_group_exists(platform: Platform) -> bool:
    try:
        return [group["name"] for group in platform.run_redis("XINFO", "GROUPS", sidecar.PROGRESS)] == [GROUP]
    except subprocess.CalledProcessError:
        return False


@contextmanager
def application_with(platform: Platform, **settings: str) -> Iterator[None]:
    """Run the application with these additional settings while the context is open."""
    app = platform.programs["app"]

    def restart(environment: dict[str, str]) -> None:
        app.kill()
        app.settings = environment
        app.start()
        until(app.ready)

    original = app.settings
    restart(original | settings)
    try:
        yield
    finally:
        restart(original)


def test_stream_settings_match_those_of_the_dapr_component() -> None:
    component = yaml.safe_load(yaml.safe_load((HOME / "manifests" / "dapr.yaml").read_text())["data"]["messages.yaml"])
    dapr_settings = {setting["name"]: setting.get("value") for setting in component["spec"]["metadata"]}
    expected = {
        "consumerID": GROUP,
        "concurrency": str(direct.BATCH_SIZE),
        "maxLenApprox": str(messages.MAX_STREAM_LENGTH),
        "processingTimeout": f"{messages.REDELIVER_MS / 1000:g}s",
    }
    assert {name: dapr_settings[name] for name in expected} == expected


def test_progress_and_remaining_time_are_stored_as_dapr_stores_them(platform: Platform) -> None:
    workflow = Workflow(platform, submitted=True)
    until(workflow.has_failed)
    assert workflow.shown()["reason"] == "The cluster is not reachable"
    until(lambda: pending(platform) == 0)
    sent = events(platform, sidecar.PROGRESS, workflow.id)
    arrived = platform.rows("SELECT event_id FROM workflow_event WHERE workflow_id = %s", workflow.id)
    assert {event["id"] for event in sent} == {row["event_id"] for row in arrived}
    assert {name: value for name, value in sent[0].items() if name not in ("id", "time", "data")} == {
        "specversion": "1.0",
        "source": "budcluster",
        "type": "com.dapr.event.sent",
        "datacontenttype": "application/json",
        "pubsubname": "messages",
        "topic": "budAppMessages",
    }
    started_steps = sum(event["data"]["payload"]["content"]["status"] == "STARTED" for event in sent)
    stored = platform.run_redis("HGETALL", f"eta:{workflow.id}")
    assert (stored.keys(), stored["version"], stored["data"].isdigit()) == (
        {"data", "version"},
        str(started_steps),
        True,
    )
    assert 0 < platform.run_redis("TTL", f"eta:{workflow.id}") <= sidecar.STATE_TTL_S


def test_the_application_shows_a_shared_value(platform: Platform) -> None:
    workflow = Workflow(platform)
    assert workflow.eta() is None
    platform.run_redis("HSET", f"eta:{workflow.id}", "data", "7", "version", "1")
    assert workflow.eta() == 7


def test_message_that_cannot_be_handled_stays_pending_and_is_redelivered(platform: Platform) -> None:
    workflow, app = Workflow(platform), platform.programs["app"]
    before = len(app.events("message_postponed"))
    with workflow.locked():
        workflow.end()
        until(lambda: len(app.events("message_postponed")) > before)
        assert (pending(platform), workflow.has_failed()) == (1, False)
    until(lambda: workflow.has_failed() and pending(platform) == 0)
    assert events(platform, sidecar.DEAD_LETTERS, workflow.id) == []


def test_message_of_a_crashed_pod_is_claimed_by_another(platform: Platform) -> None:
    workflow = Workflow(platform)
    with workflow.locked():
        workflow.end()
        until(lambda: pending(platform) == 1)
        platform.programs["app"].kill()
    with application_with(platform, HOSTNAME="successor"):
        until(lambda: workflow.has_failed() and pending(platform) == 0)


def test_the_sabotage_that_acknowledges_too_early_loses_a_message(platform: Platform) -> None:
    lost, later = Workflow(platform), Workflow(platform)
    with application_with(platform, SABOTAGE="acknowledge-before-handling"), lost.locked():
        lost.end()
        later.end()
        until(later.has_failed)
    assert (pending(platform), lost.has_failed()) == (0, False)


def test_malformed_messages_are_dead_lettered_and_block_no_others(platform: Platform) -> None:
    workflow, mark = Workflow(platform), secrets.token_hex(4)
    workflow.end(f"{mark}?")
    send(platform, json.dumps({"id": mark, "data": '{"payl'}))
    send(platform, f"no CloudEvent {mark}")
    workflow.end()
    until(lambda: workflow.has_failed() and pending(platform) == 0)
    errors = [event["data"]["error"] for event in events(platform, sidecar.DEAD_LETTERS, mark)]
    assert errors == ["ValidationError", "TypeError", "JSONDecodeError"]


def test_reset_code_is_emailed_and_a_redis_outage_does_not_reveal_accounts(platform: Platform) -> None:
    unknown = f"{secrets.token_hex(4)}@example.com"
    both = (OPERATOR, unknown)

    def request_reset_codes() -> list[int]:
        return [platform.ask("POST /users/reset-password", body={"email": email}).status_code for email in both]

    assert request_reset_codes() == [200, 200]
    (mail,) = events(platform, sidecar.MAILS, "reset-password")
    assert (mail["source"], mail["data"]["to"], bool(mail["data"]["token"])) == ("budapp", OPERATOR, True)
    with redis_down(platform):
        assert request_reset_codes() == [503, 503]


def test_workflow_waits_for_redis_and_ends_after_it_restarts_empty(platform: Platform) -> None:
    with redis_down(platform):
        workflow = Workflow(platform, submitted=True)
        until(lambda: platform.programs["cluster"].events("eta_not_stored", workflow_id=workflow.id))
        assert workflow.shown()["status"] == "in_progress"
    until(workflow.has_failed)


def test_the_cluster_service_does_not_start_without_the_password_of_the_cache(platform: Platform) -> None:
    environment = {
        name: value for name, value in platform.programs["cluster"].settings.items() if name != "REDIS_PASSWORD"
    }
    process = subprocess.run(
        [PYTHON, "-m", "bud_stack.cluster"], env=environment, capture_output=True, text=True, timeout=60
    )
    assert (process.returncode, process.stderr.strip()) == (1, "setting REDIS_PASSWORD: Field required")
