"""Janitors of several versions in one cluster, and observers that demand a token."""

from __future__ import annotations

import base64
import json
from datetime import datetime
from pathlib import Path
from typing import Any

import pytest

from holdfast.faults.janitor_agent import polling
from holdfast.faults.janitor_agent.api import HttpApi
from holdfast.faults.janitor_agent.polling import LEASE_TIMEOUT_S, Janitor
from support.tests.fakes.kubelet_fake import real_agent
from support.tests.fakes.nodes_fake import READY
from support.tests.faults.test_janitor import RESUME, FakeApi
from support.tests.faults.test_janitor_remedies import dead_run, look, unreaching  # noqa: F401 (a fixture)

FIRST, SECOND = "holdfast-janitor-1", "holdfast-janitor-2"


class Shared(FakeApi):
    """These janitors are Ready; every Lease names the one `named`."""

    def __init__(self, ready: list[str], named: str | None) -> None:
        super().__init__()
        self.ready, self.named, self.records = ready, named, list[dict[str, Any]]()

    def list(self, path: str, labels: str) -> tuple[list[dict[str, Any]], datetime]:
        found, time = super().list(path, labels)
        if "role=janitor" in labels:
            labelled = [{"holdfast.dev/instance": name} for name in self.ready]
            return [{"metadata": {"labels": pod_labels}, "status": READY} for pod_labels in labelled], time
        for lease in found if path.endswith("leases") and self.named else ():
            lease["metadata"]["annotations"] = {"holdfast.dev/janitor": self.named}
        return self.records if "leftovers" in labels else found, time


def after_death(api: Shared, name: str) -> list[str]:
    log: list[str] = []
    janitor = Janitor(api, "holdfast", lambda: api.seconds, log.append, name=name)
    for api.seconds in (0.0, LEASE_TIMEOUT_S, LEASE_TIMEOUT_S + 1):
        janitor.poll()
    return log


@pytest.mark.parametrize(
    ("named", "acting"),
    [(SECOND, SECOND), ("holdfast-janitor-gone", FIRST), ("", FIRST), (None, FIRST)],
    ids=["its own", "whose is down", "whose Lease names none", "no Lease"],
)
def test_exactly_one_janitor_takes_a_dead_run(named: str | None, acting: str) -> None:
    for name in (FIRST, SECOND):
        api = Shared([FIRST, SECOND], named)
        api.leases = {"run-a": 1} if named is not None else {}
        api.add(RESUME)
        after_death(api, name)
        done = (len(api.commands), bool(api.intents), bool(api.leases), "load-a-1" in api.jobs)
        assert done == ((1, False, False, False) if name == acting else (0, True, named is not None, True))


def test_the_log_names_the_test_data_that_a_dead_run_has_left() -> None:
    api = Shared([FIRST], FIRST)
    api.leases = {"run-a": 1}
    api.records = [{"data": {run: json.dumps({"run": run, "text": f"3 notes of {run}"}) for run in "ab"} | {"c": "?"}}]
    assert [line for line in after_death(api, FIRST) if "has left" in line] == ["run a has left 3 notes of a"]


@pytest.mark.parametrize(
    ("reference", "kept", "expected"),
    [
        ("secretKeyRef", base64.b64encode(b"key").decode(), "stopped its probes in"),
        ("configMapKeyRef", "key", "stopped its probes in"),
        ("configMapKeyRef", "another", "401"),
    ],
)
def test_the_janitor_shows_an_observer_its_token(
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    unreaching: HttpApi,  # noqa: F811
    reference: str,
    kept: str,
    expected: str,
) -> None:
    api = dead_run("127.0.0.1", unreaching)
    listed, read = api.list, api.get
    variable = {"name": "OBSERVER_TOKEN", "valueFrom": {reference: {"name": "its-token", "key": "token"}}}
    where = f"/{'secrets' if reference == 'secretKeyRef' else 'configmaps'}/its-token"

    def with_variable(path: str, labels: str) -> Any:
        found, time = listed(path, labels)
        return [{**observer_pod, "spec": {"containers": [{"env": [variable]}]}} for observer_pod in found], time

    monkeypatch.setattr(api, "list", with_variable)
    monkeypatch.setattr(api, "get", lambda path: {"data": {"token": kept}} if path.endswith(where) else read(path))
    with real_agent(tmp_path, token="key") as port:
        monkeypatch.setattr(polling, "OBSERVER_PORT", port)
        log = look(api)
    assert expected in log
    assert kept not in log
