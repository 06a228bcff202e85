"""Connections between workloads: what a result means, which are tried, and how a wrong NetworkPolicy is reported."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest

from holdfast.base.errors import Skipped, Unknown
from holdfast.base.matchers.base import mismatch
from holdfast.checks import network_policies
from holdfast.kube import Cluster
from holdfast.kube.execution import ExecResult
from holdfast.observer.clients.reachability import (
    ConnectionOutcome,
    ConnectionResult,
    ConnectionTarget,
    classify_connection,
    try_targets,
    try_tcp_connects,
)
from support.tests.checks.test_views import POD
from support.tests.controls.control import fake
from support.tests.explained import raises_explained
from support.tests.fakes.shop_profile import SHOP
from support.tests.profiles.test_outside_entries import loaded

WAY = ConnectionTarget("redis-0:6379", "10.0.0.1", 6379, "resp")


@pytest.mark.parametrize(
    ("code", "said", "outcome"),
    [
        (0, "+PONG", ConnectionOutcome.ANSWERED),
        (0, "", ConnectionOutcome.BLOCKED),
        (124, "", ConnectionOutcome.BLOCKED),
        (28, "Connection timed out after 3001 milliseconds", ConnectionOutcome.BLOCKED),
        (28, "Resolving timed out after 3001 milliseconds", ConnectionOutcome.INVALID),
        (1, "connect: Connection refused", ConnectionOutcome.BLOCKED),
        (1, "connect: No route to host", ConnectionOutcome.BLOCKED),
        (7, "Failed to connect", ConnectionOutcome.BLOCKED),
        (1, "redis: Temporary failure in name resolution", ConnectionOutcome.INVALID),
        (6, "Could not resolve host: redis", ConnectionOutcome.INVALID),
        (127, "timeout: command not found", ConnectionOutcome.INVALID),
        (9, "", ConnectionOutcome.INVALID),
    ],
)
def test_only_timeouts_and_refusals_count_as_blocked(code: int, said: str, outcome: ConnectionOutcome) -> None:
    assert classify_connection(code, said)[0] is outcome


def container(stdout: str, stderr: str = "") -> Cluster:
    class Fake:
        def exec(self, *_: Any, **__: Any) -> ExecResult:
            return ExecResult(stdout, stderr, 0)

    return cast(Cluster, Fake())


def test_results_are_matched_to_targets_in_any_order() -> None:
    ways = [
        ConnectionTarget("a", "h", 1, "resp"),
        ConnectionTarget("b", "h", 2, "sql"),
        ConnectionTarget("c", "h", 3, "name"),
        ConnectionTarget("d", "h", 4),
    ]
    tried = try_targets(container("1 20000 0 N\n0 3000000 124 \n2 1 2 \n", "bash: broken"), "n", "p", None, ways, 3.0)
    assert [result.outcome for result in tried] == [
        ConnectionOutcome.BLOCKED,
        ConnectionOutcome.ANSWERED,
        ConnectionOutcome.BLOCKED,
        ConnectionOutcome.INVALID,
    ]
    assert [result.seconds for result in tried[:2]] == [3.0, 0.02]
    assert "bash: broken" in tried[3].output


def test_a_connection_counts_as_open_in_any_protocol() -> None:
    ways = [
        ConnectionTarget("a", "h", 1),
        ConnectionTarget("b", "h", 2),
        ConnectionTarget("c", "h", 3),
        ConnectionTarget("d", "h", 4),
    ]
    text = "0 0.001 0.002 1 Received HTTP/0.9\n1 0.000000 5.0 28 Connection timed out\n2 0.0 0.1 7 Failed\n"
    tried = try_tcp_connects(container(text), "n", "p", None, ways, 5.0)
    assert [result.outcome for result in tried] == [
        ConnectionOutcome.ANSWERED, ConnectionOutcome.BLOCKED, ConnectionOutcome.BLOCKED, ConnectionOutcome.INVALID,
    ]  # fmt: skip


def attempt(
    outcome: ConnectionOutcome,
    said: str = "+PONG",
    seconds: float = 0.1,
    caller: network_policies.CallingContainer | None = None,
    part: str = "cache",
) -> network_policies.ConnectionAttempt:
    by = caller or network_policies.CallingContainer("the application", "application", "shop", "django-a")
    return network_policies.ConnectionAttempt(
        by, network_policies.Destination(part, WAY, "redis-0"), ConnectionResult(WAY, outcome, said, seconds)
    )


WATCHER = network_policies.CallingContainer("the watcher", "cache sentinel", "shop", "redis-sentinel-0")
OUTSIDER = network_policies.CallingContainer("a probe pod", "", "elsewhere", "stranger-1")
INSIDER = network_policies.CallingContainer("a probe pod inside the namespace", "", "shop", "stranger-2")
OK, SILENT, UNTRIED = ConnectionOutcome.ANSWERED, ConnectionOutcome.BLOCKED, ConnectionOutcome.INVALID


@pytest.mark.parametrize(
    ("attempts", "words"),
    [
        ([], "no connection was tried"),
        (
            [attempt(SILENT, "no answer in time")],
            "the application cannot reach the cache: django-a -> redis-0:6379: no",
        ),
        (
            [attempt(SILENT, caller=WATCHER, part="cache sentinel")],
            "sentinels cannot reach each other: redis-sentinel-0 -> ",
        ),
        ([attempt(OK, "HTTP/1.1 400")], "the application cannot reach the cache"),
        ([attempt(OK, seconds=3.5)], "is late"),
        ([attempt(SILENT), attempt(UNTRIED)], "cannot reach"),
    ],
)
def test_required_connections_must_succeed(attempts: Sequence[network_policies.ConnectionAttempt], words: str) -> None:
    assert not network_policies.ConnectionAttempts([attempt(OK)]).late_or_failed(3.0)
    assert words in "; ".join(network_policies.ConnectionAttempts(attempts).late_or_failed(3.0))


@pytest.mark.parametrize(
    ("attempts", "words"),
    [
        ([], "no connection was tried"),
        (
            [attempt(OK, caller=OUTSIDER)],
            "the cache can be reached from outside the namespace by a probe pod: stranger-1",
        ),
        ([attempt(OK, caller=INSIDER)], "the cache can be reached by a probe pod inside the namespace: stranger-2"),
        ([attempt(OK, part=network_policies.SUPERVISOR)], "the database supervisor can be reached by the application"),
        ([attempt(UNTRIED), attempt(OK)], "can be reached"),
    ],
)
def test_forbidden_connections_must_be_blocked(
    attempts: Sequence[network_policies.ConnectionAttempt], words: str
) -> None:
    matcher = network_policies.are_all_blocked()
    assert matcher.matches(network_policies.ConnectionAttempts([attempt(SILENT)]))
    assert words in mismatch(matcher, network_policies.ConnectionAttempts(attempts))


def test_a_connection_that_was_not_attempted_is_inconclusive() -> None:
    untried = attempt(UNTRIED, "no such program")
    with raises_explained(Unknown, headline="nothing is known"):
        network_policies.ConnectionAttempts([attempt(OK), untried]).late_or_failed(3.0)
    with raises_explained(Unknown, headline="nothing is known"):
        network_policies.are_all_blocked().matches(network_policies.ConnectionAttempts([attempt(SILENT), untried]))


@pytest.mark.parametrize(
    ("how", "said", "speaks"),
    [
        ("sql", "N", True),
        ("sql", "H", False),
        ("resp", "-NOAUTH Authentication required.", True),
        ("resp", "-ERR unknown", False),
        ("http", "200", True),
        ("http", "403", False),
        ("https", "403", True),
        ("https", "000", False),
        ("name", "10.0.0.1 STREAM x", True),
    ],
)
def test_a_response_must_be_in_the_requested_protocol(how: Any, said: str, speaks: bool) -> None:
    assert network_policies._is_valid_response(how, said) is speaks


def test_each_workloads_connections_follow_from_the_profile() -> None:
    system: Any = SimpleNamespace(profile=SHOP, namespace="shop", parts=SimpleNamespace(ready_pods=lambda _: [POD]))
    needed = {
        part: {destination.part for destination in network_policies._required_destinations(system, part, {})}
        for part in SHOP.entries
    }
    assert needed["application"] == {network_policies.DNS_SERVICE, "database", "cache", "cache sentinel"}
    assert needed["front"] == {network_policies.DNS_SERVICE, "application"}
    assert needed["database"] == {
        network_policies.DNS_SERVICE,
        network_policies.KUBERNETES_API,
        network_policies.SUPERVISOR,
        "database",
    }
    closed = {destination.part for destination in network_policies._store_targets(system)}
    assert closed == {"database", network_policies.SUPERVISOR, "cache", "cache sentinel"}
    assert {destination.endpoint.name for destination in network_policies._application_targets(system)} >= {
        "django-service.jewelry-shop:80",
        "django-service.jewelry-shop:8000",
    }


@pytest.mark.parametrize("selector", ["app=db, tier=data", "app==db,tier", "app in (db,cache),tier!=web,!old"])
def test_probe_pods_copy_the_labels_of_any_form_of_selector(selector: str) -> None:
    pod = fake(labels={"app": "db", "tier": "data", "revision": "7"})
    system = fake(profile=fake(entry=lambda _: fake(selector=selector)), parts=fake(ready_pods=lambda _: [pod]))
    assert network_policies._selector_labels(system, "database") == {"app": "db", "tier": "data"}


def test_an_external_store_is_reported_as_untested(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    told: list[str] = []
    monkeypatch.setattr(network_policies, "attach_caveat", told.append)
    mixed = loaded(tmp_path, {"redis": {"cache": {"statefulset": "redis"}}})
    system = fake(profile=mixed, namespace="shop", parts=fake(ready_pods=lambda _: [POD]))
    assert {destination.part for destination in network_policies._store_targets(system)} == {"cache"}
    assert ["orders" in caveat and "was not tested" in caveat for caveat in told] == [True]
    with pytest.raises(Skipped, match="outside the cluster"):
        network_policies._store_targets(fake(profile=loaded(tmp_path)))
