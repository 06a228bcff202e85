"""Hung pods, evictions and releases: each way of breaking the promise is reported."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest

from holdfast.base.errors import Broken, Unknown
from holdfast.base.matchers.base import mismatch
from holdfast.checks.budgets import budgets_selecting
from holdfast.checks.workloads import hung_pod, replacement, rollout
from holdfast.observer.clients.http import HttpResponse
from holdfast.scenario.platform.workloads import Pod
from holdfast.verdicts.verdict import ServiceStatistics
from holdfast_examples.jewelry_shop.binding.sales import exports
from support.tests.controls.control import fake
from support.tests.explained import raises_explained
from support.tests.fakes.platforms import on_cluster
from support.tests.fakes.shop_profile import SHOP

POD = Pod("django-1", "u1", "10.0.0.1", "n1", True, "r1", {"component": "django"}, 0, False, "")
OTHER = replace(POD, name="django-2", uid="u2", ip="10.0.0.2")
SERVED = ServiceStatistics(200, 0, 0.1, 0.2, 0.3, 0.5, {})

# ---------------------------------------------------------------- hanging


def hung(last_in: float, first_out: float) -> hung_pod.HungPod:
    nothing: Any = None
    return hung_pod.HungPod(nothing, POD, nothing, 100.0, 101.0, last_in, first_out)


def test_a_hung_pod_that_left_the_endpoints_in_time_is_accepted() -> None:
    hung_pod._assert_removal_time(hung(106.0, 107.0), 8, "late")


def test_a_hung_pod_that_stayed_in_service_too_long_is_reported() -> None:
    with raises_explained(Broken, headline=r"at least 9\.0 s"):
        hung_pod._assert_removal_time(hung(110.0, 110.2), 8, "late")
    with raises_explained(Unknown, headline="too close.* 8 s"):
        hung_pod._assert_removal_time(hung(107.0, 109.0), 8, "late")


def test_every_other_pod_must_have_served() -> None:
    assert hung_pod.all_served().matches(hung_pod.OtherPodsResults({"django-2": SERVED}))
    bad = hung_pod.OtherPodsResults({"django-2": replace(SERVED, failed=2, errors={"time is over": 2})})
    assert mismatch(hung_pod.all_served(), bad) == "django-2: 2 of 200 requests failed: 2 x time is over"
    for nothing in ({}, {"django-2": replace(SERVED, attempts=10)}):
        with pytest.raises(Unknown):
            hung_pod.all_served().matches(hung_pod.OtherPodsResults(nothing))


# ---------------------------------------------------------------- maintenance

PARTS = ("application", "front", "database")
ASKED = [replacement.Evictions(part, "a", "b", "", "the budget needs it", 1) for part in PARTS]


def test_one_eviction_per_workload_is_accepted() -> None:
    assert replacement.allows_one_eviction_at_a_time().matches(replacement.EvictionResults(ASKED, PARTS))


@pytest.mark.parametrize(
    ("change", "words"),
    [
        (
            {"second_refused": "", "budgets": 0},
            "no PodDisruptionBudget: two pods were evicted at once (application: a",
        ),
        ({"second_refused": ""}, "two pods were evicted at once (application: a and b)"),
        ({"first_refused": "needs 2"}, "application: the first eviction was refused: needs 2"),
    ],
)
def test_too_many_or_too_few_evictions_are_reported(change: dict[str, Any], words: str) -> None:
    seen = replacement.EvictionResults([replace(ASKED[0], **change), *ASKED[1:]], PARTS)
    assert words in mismatch(replacement.allows_one_eviction_at_a_time(), seen)


def test_an_untested_workload_is_inconclusive() -> None:
    with raises_explained(Unknown, headline="database"):
        replacement.allows_one_eviction_at_a_time().matches(replacement.EvictionResults(ASKED[:-1], PARTS))


# ---------------------------------------------------------------- releases

NOTHING: Any = None
RELEASE = rollout.Release(NOTHING, NOTHING, 0.0, [POD, OTHER], 2, "2.0.0")
BODY = {"spec": {"replicas": 2}, "status": {"conditions": [{"type": "Progressing", "reason": "ReplicaSetUpdated"}]}}
ROLLOUT = rollout.Rollout(BODY, [POD, OTHER], frozenset({POD.ip, OTHER.ip}))


def test_old_pods_in_service_are_enough() -> None:
    assert rollout._old_pod_problems(RELEASE, ROLLOUT) == []
    assert ROLLOUT.reason == "ReplicaSetUpdated"


@pytest.mark.parametrize(
    "seen",
    [
        replace(ROLLOUT, pods=[POD]),
        replace(ROLLOUT, pods=[POD, replace(OTHER, ready=False)]),
        replace(ROLLOUT, pods=[POD, replace(OTHER, leaving=True)]),
        replace(ROLLOUT, pods=[POD, replace(OTHER, restarts=1)]),
        replace(ROLLOUT, pods=[POD, replace(OTHER, uid="new")]),
        replace(ROLLOUT, serving=frozenset({POD.ip})),
    ],
)
def test_an_old_pod_that_does_not_serve_is_reported(seen: rollout.Rollout) -> None:
    assert rollout._old_pod_problems(RELEASE, seen) == ["1 of 2 old pods serve (django-2 do not)"]


def test_a_replacement_that_cannot_start_is_reported_with_its_cause() -> None:
    trouble = "cannot start: key app-password missing in Secret postgres-secrets"
    seen = replace(ROLLOUT, pods=[POD, replace(OTHER, uid="new", problem=trouble)])
    assert rollout._new_pod_problems(RELEASE, seen) == [f"replacement pod {trouble}"]


def test_every_instance_must_report_the_version() -> None:
    matcher, versions = rollout.all_report_version("2.0.0"), rollout.PodVersions({"a": "2.0.0", "b": "2.0.0"}, 2, [])
    assert matcher.matches(versions)
    assert "b reports 1.0.0" in mismatch(matcher, replace(versions, reported={"a": "2.0.0", "b": "1.0.0"}))
    assert "1 of 2 pods" in mismatch(matcher, replace(versions, reported={"a": "2.0.0"}))
    assert "a of the former version still serves" in mismatch(matcher, replace(versions, old=["a"]))


LONG = HttpResponse("GET", "/export", 200, "sku\nRING\n# end 20\n", {}, 8.0)


def test_long_requests_that_end_well_are_accepted() -> None:
    assert exports.all_exports_complete().matches(exports.ExportResults({"a": [LONG, LONG], "b": [LONG]}, 20))


@pytest.mark.parametrize(
    ("answer", "words"),
    [
        (replace(LONG, status=0, error="no answer: the line was cut"), "after 8.0 s no answer: the line was cut"),
        (replace(LONG, text="sku\nRING\n"), "ended incomplete, with status 200"),
        (replace(LONG, text="sku\n# end 19\n"), "ended incomplete, with status 200"),
        (
            replace(LONG, status=503, text='{"error": "database_unavailable", "reason": "gone"}'),
            'ended incomplete, with status 503 (database_unavailable (the response says "gone"))',
        ),
    ],
)
def test_a_long_request_that_was_cut_is_named(answer: HttpResponse, words: str) -> None:
    text = mismatch(exports.all_exports_complete(), exports.ExportResults({"a": [LONG], "b": [LONG, answer]}, 20))
    assert text.startswith("pods were stopped in the middle of requests: b: ")
    assert words in text


@pytest.mark.parametrize(
    ("answer", "begun"),
    [
        (LONG, True),
        (replace(LONG, status=0, text="", error="no answer: the line was cut"), True),
        (replace(LONG, status=0, text="", error="not connected: refused", failure="refused"), False),
        (replace(LONG, status=503, text='{"error": "busy", "outcome": "not_done"}'), False),
        (replace(LONG, status=503, text='{"error": "cache_unavailable", "outcome": "not_done"}'), True),
    ],
)
def test_a_request_that_nobody_began_to_answer_cannot_be_cut_off(answer: HttpResponse, begun: bool) -> None:
    assert exports._was_started(answer) is begun


@pytest.mark.parametrize("answers", [{}, {"a": [LONG], "b": []}])
def test_an_instance_without_a_long_request_proves_nothing(answers: dict[str, list[HttpResponse]]) -> None:
    with pytest.raises(Unknown):
        exports.all_exports_complete().matches(exports.ExportResults(answers, 20))


# ---------------------------------------------------------------- what is read from the cluster


class FakeCluster:
    """Lists objects from a table of kinds."""

    def __init__(self, **kinds: list[Any]) -> None:
        self.kinds = kinds

    def list(self, kind: str, namespace: str, labels: str = "") -> list[Any]:
        assert (kind, labels) != ("endpointslices", "")  # of one Service only
        return self.kinds.get(kind, [])


def system_of(**kinds: list[Any]) -> Any:
    cluster = FakeCluster(**kinds)
    return fake(
        cluster=cluster, platform=on_cluster(cluster), namespace="shop", profile=SHOP, application="application"
    )


def test_only_ready_addresses_are_in_service() -> None:
    slices = [
        {"endpoints": [{"addresses": ["10.0.0.1"], "conditions": {"ready": True}}]},
        {"endpoints": [{"addresses": ["10.0.0.2"], "conditions": {"ready": False}}, {"addresses": ["10.0.0.3"]}]},
        {"endpoints": None},
    ]
    assert hung_pod.ready_endpoint_ips(system_of(endpointslices=slices)) == {"10.0.0.1"}


def test_budgets_are_counted_by_the_pods_that_they_cover() -> None:
    def budget(**labels: str) -> dict[str, Any]:
        return {"spec": {"selector": {"matchLabels": labels}}}

    own, everybody, nobody = budget(component="django"), budget(), {"spec": {}}
    assert budgets_selecting([own, budget(component="nginx"), everybody, nobody], [POD]) == [own, everybody]
    assert budgets_selecting([], [POD]) == []


class Leaving:
    """Parts of which one instance leaves after so many looks."""

    def __init__(self, looks: int) -> None:
        self.looks = looks

    def pods(self, word: str) -> list[Pod]:
        self.looks -= 1
        return [replace(POD, leaving=self.looks < 0)]


def requests(looks: int, answer: HttpResponse) -> exports.LongRequests:
    way: Any = type("Way", (), {"send": lambda *_, **__: answer})()
    system: Any = type("System", (), {"parts": Leaving(looks), "session_at_pod": lambda *_: way})()
    store: Any = type("Store", (), {"owner": None})()
    return exports.LongRequests(system, store, [POD])


def test_long_requests_repeat_until_the_pod_terminates() -> None:
    long_requests = requests(3, LONG)
    long_requests.start()
    long_requests._running[0].result()
    assert long_requests.responses == {"django-1": [LONG] * 3}
    long_requests.stop()
    long_requests.stop()


def test_an_unknown_defect_of_a_release_names_the_known_ones() -> None:
    with pytest.raises(Unknown) as raised:
        rollout.patch_for(fake(), "a typo")
    assert "a typo" in raised.value.explanation.headline
    assert "a wrong database address" in raised.value.explanation.remedies[0]
