"""The real observer looks at a real website and writes there as the profile says it; what is read back tells losses."""

from __future__ import annotations

import asyncio
import json
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest

from holdfast.base.settings import settings_from
from holdfast.clients.http import Call
from holdfast.observer.agent.queries import ask
from holdfast.observer.agent.runs import Runs
from holdfast.observer.attempts import Journal
from holdfast.observer.ledger import compare
from holdfast.observer.observer import HttpAnswer
from holdfast.observer.plan import ProbePlan
from holdfast.profiles.model import Profile
from holdfast.profiles.website import Write
from holdfast.web import read_back, visitors
from holdfast.web.generic_system import GenericSystem
from support.tests.controls.control import fake

RUN_S, RATE = 2.0, 100.0  # seconds and attempts a second: enough for a loss of one in fifty


class Website(BaseHTTPRequestHandler):
    """Keeps notes; of fifty that it confirms it forgets one when it is `forgetful`."""

    notes: list[str] = []  # noqa: RUF012 - shared on purpose: each request has an instance of its own
    hosts: set[str] = set()  # noqa: RUF012
    forgetful = False

    def do_GET(self) -> None:
        self.hosts.add(self.headers["Host"])
        name = self.path.removeprefix("/notes/")
        if self.path == "/":
            self._answer(302, "", {"Location": "/start?from=here"})
        elif self.path.startswith("/start"):
            self._answer(200, "<h1>Notes</h1>")
        else:
            self._answer(200 if name in self.notes else 404, json.dumps({"id": name, "lines": [{"note": name}]}))

    def do_POST(self) -> None:
        note = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["key"]
        if not (self.forgetful and len(self.notes) % 50 == 49):
            self.notes.append(note)
        else:
            self.notes.append("something else")
        self._answer(201, "")

    def _answer(self, status: int, text: str, headers: dict[str, str] | None = None) -> None:
        self.send_response(status)
        for name, value in {"Content-Length": str(len(text)), **(headers or {})}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_: object) -> None:
        """Nothing."""


class Observer:
    """The agent's own code, in this process."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder

    def ask_http(self, url: str, *, headers: Any, method: str = "GET", json: Any = None, within: float) -> HttpAnswer:
        question = {"kind": "http", "url": url, "method": method, "headers": headers, "json": json, "within": within}
        told = asyncio.run(ask(question))
        return HttpAnswer(told["status"], told["headers"], told["text"], told["seconds"], told["error"])

    def ask_http_often(self, base: str, calls: list[Call], at_once: int, within: float) -> list[HttpAnswer]:
        return [
            self.ask_http(base + one.path, headers=one.headers, method=one.method, json=one.body, within=within)
            for one in calls
        ]

    def start(self, plan: ProbePlan) -> Any:
        """The whole run, at once."""

        async def run() -> Journal:
            runs, journal = Runs(self.folder), Journal()
            going = runs.start(ProbePlan(plan.probes, RUN_S).body("one"))
            while going.running:
                await asyncio.sleep(0.05)
            journal.feed(runs.lines("one", 0))
            return journal

        journal = asyncio.run(run())
        return fake(journal=journal, read=lambda: journal, attempts=journal.attempts, to_suite_time=lambda at: at)


@pytest.fixture
def system(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[GenericSystem]:
    # Usually five connections may wait: on a busy machine more come before the server has its turn.
    monkeypatch.setattr(ThreadingHTTPServer, "request_queue_size", int(RUN_S * RATE))
    server = ThreadingHTTPServer(("127.0.0.1", 0), Website)
    threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    write = {"path": "/notes", "body": {"key": "{id}"}, "read": "/notes/{id}"}
    site = {"url": f"http://127.0.0.1:{server.server_address[1]}", "contains": "Notes", "write": write}
    profile = Profile.model_validate({"promises": ["web"], "cluster": {"namespace": "x"}, "web": {"notes": site}})
    suite = fake(
        cluster=None, profile=profile, run="r7", settings=settings_from({}), observer=lambda: Observer(tmp_path)
    )
    world: Any = fake(suite=suite, subject="notes", register=lambda *_: None)
    monkeypatch.setattr(visitors, "DOING", {name: (begin, RATE) for name, (begin, _) in visitors.DOING.items()})
    yield GenericSystem(world)
    server.shutdown()
    server.server_close()


def test_customers_look_at_the_page_behind_the_redirect(system: GenericSystem) -> None:
    looks = system.customers("looking at pages").attempts(visitors.LOOKS)
    assert len(looks) > RATE
    assert {one.outcome for one in looks} == {"ok"}
    assert Website.hosts == {system.profile.site.host}
    assert system.unserved() == []


@pytest.mark.parametrize("forgetful", [False, True])
def test_what_customers_wrote_is_read_back(
    system: GenericSystem, monkeypatch: pytest.MonkeyPatch, *, forgetful: bool
) -> None:
    monkeypatch.setattr(Website, "forgetful", forgetful)
    traffic = system.customers("writing")
    attempts = traffic.attempts(visitors.WRITES)
    assert len(attempts) > RATE
    read = compare(attempts, traffic.listed() or (), "the website")
    assert bool(read.lost) is forgetful
    assert read_back.is_all_there().matches(read) is False if forgetful else read.clean


def test_things_are_removed_one_after_the_other() -> None:
    way = fake(send_all=lambda calls, at_once: [fake(status=200 if at_once == 1 else 409) for _ in calls])
    template = Write(path="/notes", body={"key": "{id}"}, read="/notes/{id}", remove="/notes/{id}")
    read_back.Written(way, template, "ledger", tried="first").remove([fake(seq=1), fake(seq=2)])
