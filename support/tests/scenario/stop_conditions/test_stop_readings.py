"""Stop conditions as a real agent reads them from a real Prometheus and from pages."""

from __future__ import annotations

import base64
import json
import socket
import threading
from http.server import BaseHTTPRequestHandler
from typing import Any, cast
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import ExitCode
from holdfast.base.stops import TrippedCondition
from holdfast.commands.profile_check.connection_tests import add_connection_results
from holdfast.observer.observer import HttpAnswer, Observer, ObserverError
from holdfast.profiles import Profile
from holdfast.scenario.guards import stop_conditions
from holdfast.scenario.guards.stop_conditions import StopConditions
from support.tests.fakes.certificates import issue, running_http_server
from support.tests.fakes.faults_fakes import FakeCluster
from support.tests.fakes.platforms import on_cluster
from support.tests.journeys.shop import ShopResponse, running_shop
from support.tests.runner.test_profile_trial import PLATFORM, fitting
from support.tests.scenario.stop_conditions.prometheus import Prometheus

PATIENT_S = 30.0  # for an answer, where the test is not about time
TOKEN, AUTHORITY = "t0ken-of-the-test", issue("ours")


def profile_of(**conditions: Any) -> Profile:
    return Profile.model_validate({"promises": [], "cluster": {"namespace": "shop"}, "stop_when": conditions})


def home() -> FakeCluster:
    cluster, data = FakeCluster(), {"token": f"{TOKEN}\n", "wrong": "another-one"}
    coded = {key: base64.b64encode(value.encode()).decode() for key, value in data.items()}
    cluster.put("secrets", {"metadata": {"name": "watch"}, "data": coded}, "shop")
    cluster.put("configmaps", {"metadata": {"name": "watch"}, "data": {"ca.crt": AUTHORITY.pem}}, "shop")
    return cluster


def read(observer: Any, within: float = PATIENT_S, **condition: Any) -> TrippedCondition | None:
    conditions = StopConditions(profile_of(errors=condition), on_cluster(home().as_cluster()), lambda: observer, within)
    return conditions.prepare() or conditions.read()


def told(trip: TrippedCondition | None) -> str:
    return f"{trip.words}: {trip.detail}" if trip else "goes on"


class Page(BaseHTTPRequestHandler):
    """/<status>, or /private for those who sign in."""

    def do_GET(self) -> None:
        known = (f"Bearer {TOKEN}", f"Basic {base64.b64encode(f'me:{TOKEN}'.encode()).decode()}")
        inside = self.headers["Authorization"] in known and self.headers["X-Scope-OrgID"] == "7"
        what = self.path.split("/")[1]
        self.send_response((200 if inside else 401) if what == "private" else int(what))
        self.end_headers()
        self.wfile.write(b"all is well")

    def log_message(self, *_: object) -> None:
        """Quiet."""


LAST = "last_over_time(errors[1h])"


@pytest.mark.parametrize(
    ("query", "bounds", "words"),
    [
        (LAST, {"above": 0.31, "below": 0.01}, "goes on"),
        (LAST, {"above": 0.05}, f'"errors" was 0.31, above its limit of 0.05: {LAST} is 0.31 for {{'),
        (LAST, {"above": 0.05}, 'path="/pay"'),
        (LAST, {"below": 0.02}, "was 0.01, below its limit of 0.02"),
        (f"-{LAST}", {"below": -0.3}, "was -0.31, below"),
        ("1.0000001", {"above": 1}, "was 1.0000001, above its limit of 1:"),
        (f"{LAST} / 0", {"above": 1}, "was inf, above"),
        (f"({LAST} - 0.01) / ({LAST} - 0.01)", {"above": 5}, "is NaN for {"),
        ("nothing", {"above": 1}, "could not be read: nothing has no result"),
        ("nothing or vector(0)", {"above": 0}, "goes on"),
        ("errors[1h]", {"above": 1}, "the result is a matrix"),
        ('"text"', {"above": 1}, "the result is a string"),
        ("rat(errors[1m])", {"above": 1}, 'unknown function with name "rat"'),
    ],
)
def test_any_series_over_the_limit_or_a_missing_value_stops_the_run(
    metrics: Prometheus, observer: Observer, query: str, bounds: dict[str, float], words: str
) -> None:
    metrics.set('errors{path="/"}', 0.01)
    metrics.set('errors{path="/pay"}', 0.31)
    assert words in told(read(observer, url=f"{metrics.url}/", query=query, **bounds))


@pytest.mark.parametrize(
    ("path", "more", "words"),
    [
        ("200", {"contains": "is\u00a0well"}, "goes on"),
        ("404", {"status": 404}, "goes on"),
        ("503", {}, "responded with status 503 instead of 200"),
        ("302", {}, "responded with status 302 instead of 200"),
        ("200", {"contains": "Basket"}, 'responded without the text "Basket"'),
        ("200", {"query": "up", "below": 1}, "is this Prometheus?"),
        ("private", {"token": "watch/token"}, "goes on"),
        ("private", {"user": "me", "password": "watch/token"}, "goes on"),
        ("private", {"token": "watch/wrong", "query": "up", "below": 1}, "status 401 and no query result; set"),
        (
            "private",
            {"token": "watch/gone"},
            "could not be read: the credential watch/gone was not found",
        ),
    ],
)
def test_pages_and_credentials(observer: Observer, path: str, more: dict[str, Any], words: str) -> None:
    with running_http_server(Page, None) as port:
        trip = read(observer, url=f"http://127.0.0.1:{port}/{path}", headers={"X-Scope-OrgID": 7}, **more)
    assert words in told(trip)


@pytest.mark.parametrize(
    ("name", "more", "words"),
    [
        ("127.0.0.1", {"authority": "watch/ca.crt"}, "goes on"),
        ("other.example", {"authority": "watch/ca.crt"}, "mismatch"),
        ("127.0.0.1", {}, "CERTIFICATE_VERIFY_FAILED"),
        ("other.example", {"verify": False}, "goes on"),
        ("127.0.0.1", {"authority": "watch/token"}, "has a PEM certificate at watch/token"),
    ],
)
def test_certificates_are_verified(observer: Observer, name: str, more: dict[str, Any], words: str) -> None:
    with running_http_server(Page, issue("site", AUTHORITY, [name]).context()) as port:
        assert words in told(read(observer, url=f"https://127.0.0.1:{port}/200", **more))


@pytest.mark.parametrize(
    ("more", "strict", "words"),
    [
        ({"warnings": ["receive series from store-1: rpc error"]}, False, "has a warning: receive series from store-1"),
        ({"warnings": ["PromQL warning: encountered a mix of histograms and floats"]}, False, "may be partial"),
        ({"isPartial": True}, False, "could not be read: http://metrics: the response is partial"),
        ({"isPartial": False, "warnings": ["PromQL info: metric might not be a counter"]}, False, "goes on"),
        ({"infos": ["PromQL info: metric might not be a counter"]}, True, "goes on"),
        ({"warnings": ["a store is missing"]}, True, "may be partial"),
    ],
)
def test_a_partial_response_counts_as_unreadable(more: dict[str, Any], strict: bool, words: str) -> None:
    """`strict`: the server refuses parameters that it does not know."""
    asked = []

    def http(question: dict[str, Any], _: float) -> HttpAnswer:
        asked.append(question["url"])
        if strict and "partial_response" in question["url"]:
            return HttpAnswer(400, {}, 'Unknown name "partial_response"', 0.0, "")
        data = {"resultType": "vector", "result": [{"metric": {}, "value": [1, "0"]}]}
        return HttpAnswer(200, {}, json.dumps({"status": "success", "data": data, **more}), 0.0, "")

    observer = MagicMock(agents=lambda: [MagicMock(http=http)])
    assert words in told(read(observer, url="http://metrics", query="errors or vector(0)", above=1))
    assert {"partial_response=false", "deny_partial_response=1"} <= {*asked[0].split("&")}


@pytest.mark.parametrize(
    ("header", "words"),
    [(("Content-Type", "text/html; charset=latin1"), "goes on"), (("Content-Encoding", "br"), "could not be read")],
)
def test_expected_text_is_matched_against_the_visible_page(
    observer: Observer, header: tuple[str, str], words: str
) -> None:
    with running_shop() as shop:
        shop.pages["GET /"] = ShopResponse(200, "Tom &amp; <b>Jerry</b> ö", [header])
        assert words in told(read(observer, url=f"http://127.0.0.1:{shop.port}/", contains="Tom & Jerry Ã¶"))


def test_a_server_that_hangs_or_is_down_stops_the_run(observer: Observer) -> None:
    with socket.create_server(("127.0.0.1", 0)) as silent:
        url = f"http://127.0.0.1:{silent.getsockname()[1]}/"
        assert told(read(observer, 0.2, url=url)).startswith('"errors" could not be read')
    assert "not connected" in told(read(observer, url=url))


@pytest.mark.parametrize("trouble", ["silent", "unreachable", "cannot connect"])
def test_another_observer_reads_for_one_that_the_fault_has_cut_off(observer: Observer, trouble: str) -> None:
    over, lost = threading.Event(), MagicMock()
    lost.http.side_effect = {
        "silent": lambda *_: over.wait(2 * PATIENT_S),
        "unreachable": ObserverError("the observer on two cannot be reached"),
        "cannot connect": lambda *_: HttpAnswer(0, {}, "", 0, "not connected"),
    }[trouble]
    both = MagicMock(agents=lambda: [lost, *observer.agents()])
    with running_http_server(Page, None) as port:
        assert read(both, url=f"http://127.0.0.1:{port}/200") is None
        assert "status 503" in told(read(both, url=f"http://127.0.0.1:{port}/503"))
    assert "could not be read" in told(read(MagicMock(agents=lambda: [lost]), 0.1, url="http://shop/"))
    over.set()
    assert lost.http.call_args.args[0]["url"] == "http://shop.shop.svc/"


def test_profile_check_reads_each_condition_once(
    metrics: Prometheus, observer: Observer, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(StopConditions.__init__, "__defaults__", (PATIENT_S,))
    metrics.set("queue", 3)
    well = {"url": metrics.url, "query": "last_over_time(queue[1h])", "above": 10}
    cluster = cast(Any, home())
    found = add_connection_results(fitting(profile_of(queue=well)), cluster, PLATFORM, observer)
    assert (found.exit_code, found.connection_lines[1:]) == (ExitCode.OK, ['  "queue" is 3'])
    three = profile_of(queue=well | {"above": 2}, typo=well | {"query": "qeue"}, shut=well | {"token": "no/token"})
    found = add_connection_results(fitting(three), cluster, PLATFORM, observer)
    assert found.exit_code == ExitCode.USAGE
    assert [difference.partition(", so a run would inject no faults")[0] for difference in found.differences] == [
        'stop_when: "queue" was 3, above its limit of 2',
        'stop_when: "typo" could not be read',
        'stop_when: "shut" could not be read',
    ]
    assert add_connection_results(fitting(three), cluster, PLATFORM, "--read-only").connection_lines == [
        "The stop conditions were not tested: --read-only."
    ]


def read_through(http: Any, answer_s: float, travel_s: float) -> TrippedCondition | None:
    cluster, observer = home(), MagicMock(agents=lambda: [MagicMock(http=http)])
    cluster.travel_s = travel_s
    conditions = StopConditions(
        profile_of(page={"url": "http://shop/"}), on_cluster(cluster.as_cluster()), lambda: observer, answer_s
    )
    return conditions.prepare() or conditions.read()


def test_api_server_latency_does_not_count_towards_the_page_timeout(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(stop_conditions, "_HEDGE_S", 0.0)
    far = MagicMock(side_effect=lambda *_: threading.Event().wait(0.1) or HttpAnswer(200, {}, "", 0, ""))
    assert read_through(far, 0.001, PATIENT_S) is None
    assert far.call_args.args[1] == 0.001


def test_a_call_that_fails_is_repeated_but_a_page_that_fails_is_not(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(stop_conditions, "_HEDGE_S", 0.01)
    throttled, well = ObserverError("the observer on one answered 429"), HttpAnswer(200, {}, "", 0, "")
    assert read_through(MagicMock(side_effect=[throttled, throttled, well]), PATIENT_S, 0) is None
    down = MagicMock(side_effect=[HttpAnswer(0, {}, "", 0, "not connected"), well])
    assert "not connected" in told(read_through(down, PATIENT_S, 0))
    assert "could not be read" in told(read_through(MagicMock(side_effect=throttled), 0.05, 0))
