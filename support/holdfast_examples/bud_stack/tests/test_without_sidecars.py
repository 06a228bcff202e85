"""Where DAPR_URL is empty, the services keep messages and shared values in Redis themselves, as Dapr would."""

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
from real_platform import HOME, NOWHERE, OPERATOR, Platform
from ref_testing import PYTHON, until

from support.tests.marks import marks_tests

GROUP = "budapp"
BEGUN = """INSERT INTO workflow (type, total_steps, created_by, triggered_at, accepted_at)
  SELECT 'cluster_onboarding', 3, id, now(), now() FROM account WHERE email = %s RETURNING id::text"""


@pytest.fixture(scope="module")
@marks_tests("servers")
def platform(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Platform]:
    """One for all tests: each has workflows of its own."""
    # Not in pytest's own folder: it is closed to the database's user.
    with tempfile.TemporaryDirectory(prefix="bud-stack-") as folder, ExitStack() as ending:
        Path(folder).chmod(0o755)
        yield Platform(Path(folder), tmp_path_factory.mktemp("platform"), ending, sidecars=False)


class Work:
    """A workflow, as the operator sees it. Unless it is ordered, the cluster service knows nothing of it."""

    def __init__(self, platform: Platform, *, ordered: bool = False) -> None:
        self._platform, self._token = platform, platform.log_in(OPERATOR)["access_token"]
        self.id: str = self._order() if ordered else platform.rows(BEGUN, OPERATOR)[0]["id"]

    def _order(self) -> Any:
        form = {"step_number": "3", "workflow_total_steps": "3", "trigger_workflow": "true"}
        form, files = form | {"name": secrets.token_hex(4)}, {"configuration_file": ("a.yaml", NOWHERE)}
        told = self._platform.ask("POST /clusters/clusters", self._token, data=form, files=files)
        return told.raise_for_status().json()["workflow_id"]

    def shown(self) -> Any:
        return self._platform.ask(f"GET /workflows/{self.id}", self._token).raise_for_status().json()

    def has_failed(self) -> bool:
        return bool(self.shown()["status"] == "failed")

    def eta(self) -> Any:
        (events,) = self.shown()["workflow_steps"].values()
        return events["eta"]

    def end(self, status: str = "FAILED") -> None:
        """Adds its last message to the stream."""
        payload = {"workflow_id": self.id, "event": "results", "content": {"status": status, "result": {"steps": {}}}}
        send(self._platform, json.dumps({"id": secrets.token_hex(4), "data": {"payload": payload}}))

    @contextmanager
    def locked(self) -> Iterator[None]:
        with self._platform.connection() as connection:
            connection.execute("SELECT 1 FROM workflow WHERE id = %s FOR UPDATE", [self.id])
            yield


def send(platform: Platform, text: str) -> None:
    platform.in_cache("XADD", sidecar.PROGRESS, "*", "data", text)


def events(platform: Platform, topic: str, mark: str) -> list[Any]:
    """The CloudEvents of a stream in which the mark occurs."""
    texts = [text for _, (field, text) in platform.in_cache("XRANGE", topic, "-", "+") if field == "data"]
    return [json.loads(text) for text in texts if mark in text]


def pending(platform: Platform) -> Any:
    """How many messages the consumer group has read and not acknowledged."""
    return platform.in_cache("XPENDING", sidecar.PROGRESS, GROUP)[0]


@contextmanager
def cache_away(platform: Platform) -> Iterator[None]:
    """It comes back empty."""
    platform.cache.kill()
    platform.cache.wait()
    try:
        yield
    finally:
        platform.start_cache()
        until(lambda: consumer_group_exists(platform))


def consumer_group_exists(platform: Platform) -> bool:
    try:
        return [one["name"] for one in platform.in_cache("XINFO", "GROUPS", sidecar.PROGRESS)] == [GROUP]
    except subprocess.CalledProcessError:
        return False


@contextmanager
def application_with(platform: Platform, **settings: str) -> Iterator[None]:
    app = platform.programs["app"]

    def restart(told: dict[str, str]) -> None:
        app.kill()
        app.settings = told
        app.start()
        until(app.ready)

    usual = app.settings
    restart(usual | settings)
    try:
        yield
    finally:
        restart(usual)


def test_the_limits_are_those_of_the_sidecars() -> None:
    component = yaml.safe_load(yaml.safe_load((HOME / "manifests" / "dapr.yaml").read_text())["data"]["messages.yaml"])
    told = {one["name"]: one.get("value") for one in component["spec"]["metadata"]}
    own = {
        "consumerID": GROUP,
        "concurrency": str(direct.AT_ONCE),
        "maxLenApprox": str(messages.KEPT),
        "processingTimeout": f"{messages.AGAIN_MS / 1000:g}s",
    }
    assert {name: told[name] for name in own} == own


def test_progress_and_remaining_time_are_stored_as_dapr_stores_them(platform: Platform) -> None:
    work = Work(platform, ordered=True)
    until(work.has_failed)
    assert work.shown()["reason"] == "The cluster is not reachable"
    until(lambda: pending(platform) == 0)
    sent = events(platform, sidecar.PROGRESS, work.id)
    arrived = platform.rows("SELECT event_id FROM workflow_event WHERE workflow_id = %s", work.id)
    assert {one["id"] for one in sent} == {row["event_id"] for row in arrived}
    assert {name: value for name, value in sent[0].items() if name not in ("id", "time", "data")} == {
        "specversion": "1.0",
        "source": "budcluster",
        "type": "com.dapr.event.sent",
        "datacontenttype": "application/json",
        "pubsubname": "messages",
        "topic": "budAppMessages",
    }
    begun = sum(one["data"]["payload"]["content"]["status"] == "STARTED" for one in sent)
    stored = platform.in_cache("HGETALL", f"eta:{work.id}")
    assert (stored.keys(), stored["version"], stored["data"].isdigit()) == ({"data", "version"}, str(begun), True)
    assert 0 < platform.in_cache("TTL", f"eta:{work.id}") <= sidecar.KEPT_S


def test_the_application_shows_a_shared_value(platform: Platform) -> None:
    work = Work(platform)
    assert work.eta() is None
    platform.in_cache("HSET", f"eta:{work.id}", "data", "7", "version", "1")
    assert work.eta() == 7


def test_a_message_that_cannot_be_handled_stays_pending_and_comes_again(platform: Platform) -> None:
    work, app = Work(platform), platform.programs["app"]
    before = len(app.events("message_postponed"))
    with work.locked():
        work.end()
        until(lambda: len(app.events("message_postponed")) > before)
        assert (pending(platform), work.has_failed()) == (1, False)
    until(lambda: work.has_failed() and pending(platform) == 0)
    assert events(platform, sidecar.SET_ASIDE, work.id) == []


def test_a_message_of_a_crashed_instance_goes_to_another(platform: Platform) -> None:
    work = Work(platform)
    with work.locked():
        work.end()
        until(lambda: pending(platform) == 1)
        platform.programs["app"].kill()
    with application_with(platform, HOSTNAME="successor"):
        until(lambda: work.has_failed() and pending(platform) == 0)


def test_the_sabotage_that_acknowledges_too_early_loses_a_message(platform: Platform) -> None:
    lost, later = Work(platform), Work(platform)
    with application_with(platform, SABOTAGE="acknowledge-before-handling"), lost.locked():
        lost.end()
        later.end()
        until(later.has_failed)
    assert (pending(platform), lost.has_failed()) == (0, False)


def test_unreadable_messages_are_set_aside_and_hold_up_no_others(platform: Platform) -> None:
    work, mark = Work(platform), secrets.token_hex(4)
    work.end(f"{mark}?")
    send(platform, json.dumps({"id": mark, "data": '{"payl'}))
    send(platform, f"no CloudEvent {mark}")
    work.end()
    until(lambda: work.has_failed() and pending(platform) == 0)
    errors = [one["data"]["error"] for one in events(platform, sidecar.SET_ASIDE, mark)]
    assert errors == ["ValidationError", "TypeError", "JSONDecodeError"]


def test_a_code_is_mailed_and_without_the_cache_nobody_learns_who_has_an_account(platform: Platform) -> None:
    unknown = f"{secrets.token_hex(4)}@example.com"
    both = (OPERATOR, unknown)

    def answers() -> list[int]:
        return [platform.ask("POST /users/reset-password", body={"email": one}).status_code for one in both]

    assert answers() == [200, 200]
    (mail,) = events(platform, sidecar.MAILS, "reset-password")
    assert (mail["source"], mail["data"]["to"], bool(mail["data"]["token"])) == ("budapp", OPERATOR, True)
    with cache_away(platform):
        assert answers() == [503, 503]


def test_work_waits_for_the_cache_and_ends_when_it_is_back_empty(platform: Platform) -> None:
    with cache_away(platform):
        work = Work(platform, ordered=True)
        until(lambda: platform.programs["cluster"].events("eta_not_stored", workflow_id=work.id))
        assert work.shown()["status"] == "in_progress"
    until(work.has_failed)


def test_the_cluster_service_does_not_start_without_the_password_of_the_cache(platform: Platform) -> None:
    told = {name: value for name, value in platform.programs["cluster"].settings.items() if name != "REDIS_PASSWORD"}
    ended = subprocess.run([PYTHON, "-m", "bud_stack.cluster"], env=told, capture_output=True, text=True, timeout=60)
    assert (ended.returncode, ended.stderr.strip()) == (1, "setting REDIS_PASSWORD: Field required")
