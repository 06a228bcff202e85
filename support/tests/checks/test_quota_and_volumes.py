"""ResourceQuotas, peak resource needs and volumes: each kind of problem is reported."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from decimal import Decimal
from types import SimpleNamespace
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.matchers.base import mismatch
from holdfast.checks import volumes
from holdfast.checks.quota import capacity, quota
from holdfast.scenario.inspections.refusals import QUOTA_EXCEEDED
from holdfast.scenario.inspections.results import conforms_to_profile
from holdfast_examples.common.binding.rejections import is_rejected_because
from support.tests.explained import raises_explained
from support.tests.fakes.api_fake import FakeApi
from support.tests.fakes.shop_profile import SHOP

PROFILE = SHOP
SIZES = PROFILE.container_sizes
assert SIZES is not None
RANGE = {"type": "Container", "max": SIZES.max, "default": SIZES.default, "defaultRequest": SIZES.default_request}
HARD = {name: str(figure) for name, figure in PROFILE.quota.items()}


def seen_quota(**change: str | None) -> dict[str, Any]:
    hard = {name: figure for name, figure in {**HARD, **change}.items() if figure is not None}
    return {"metadata": {"name": "q"}, "spec": {"hard": hard}, "status": {"hard": hard, "used": {"services": "10"}}}


def budget_of(*quotas, limits=None, further=()):
    return quota.ResourceQuota(quotas, [{"spec": {"limits": [limits or RANGE, *further]}}], PROFILE)


IDLE = {"metadata": {"name": "idle"}, "spec": {"hard": {"pods": "0"}, "scopes": ["BestEffort"]}, "status": {}}

BUDGETS: list[tuple[Callable[[], quota.ResourceQuota], str]] = [
    (lambda: budget_of(seen_quota(pods="18")), "the quota has pods 18 instead of 30"),
    (lambda: budget_of(seen_quota(pods=None)), "the quota has pods nothing instead of 30"),
    (lambda: budget_of(seen_quota(ingresses="3")), "the quota has ingresses 3 instead of nothing"),
    (lambda: budget_of(seen_quota(), seen_quota(pods="25")), "the quota has pods 25 instead of 30"),
    (lambda: budget_of(seen_quota(), {**seen_quota(pods="5"), "metadata": {"name": "cap"}}), "ResourceQuota q and cap"),
    (lambda: budget_of(), "there is no ResourceQuota"),
    (lambda: budget_of(IDLE), "there is no ResourceQuota"),
    (lambda: budget_of(seen_quota(), limits={"type": "Pod"}), "the max of a container has cpu nothing instead"),
    (
        lambda: budget_of(seen_quota(), limits={**RANGE, "default": {"cpu": "1", "memory": "128Mi"}}),
        "the default of a container has cpu 1 instead of 0.2",
    ),
    (
        lambda: budget_of(seen_quota(), further=[{"type": "Pod", "max": {"cpu": "300m"}}]),
        "the max of a container has cpu 0.3 instead",
    ),
    (lambda: budget_of({**seen_quota(), "status": {}}), "q is not in force"),
]


def test_rules_that_a_profile_cannot_list_are_no_difference() -> None:
    further = [{"type": "Pod", "max": {"cpu": "64"}}, {"type": "PersistentVolumeClaim", "max": {"storage": "1Ti"}}]
    scoped = {**IDLE, "status": {"hard": IDLE["spec"]["hard"]}}
    budget = budget_of(seen_quota(), scoped, limits={**RANGE, "min": {"cpu": "10m"}}, further=further)
    assert not budget.differences()


def test_a_matching_quota_is_accepted_in_any_notation() -> None:
    matcher = conforms_to_profile()
    assert matcher.matches(budget_of(seen_quota())), mismatch(matcher, budget_of(seen_quota()))
    assert matcher.matches(budget_of(seen_quota(**{"requests.cpu": "1.2", "limits.memory": "6Gi"})))


def test_a_scoped_quota_does_not_limit_other_pods() -> None:
    assert budget_of(seen_quota(), IDLE).hard["pods"] == 30


@pytest.mark.parametrize(("seen", "words"), BUDGETS)
def test_a_limit_that_differs_is_reported(seen: Callable[[], quota.ResourceQuota], words: str) -> None:
    assert words in mismatch(conforms_to_profile(), seen())


def test_an_additional_stricter_rule_is_reported() -> None:
    agreed = budget_of(seen_quota())
    stricter = {"spec": {"limits": [{"type": "Container", "max": {"memory": "512Mi"}}]}}
    both = replace(agreed, ranges=[stricter, *agreed.ranges])
    message = "the max of a container has memory 536870912 and 1073741824 in different LimitRanges"
    assert message in mismatch(conforms_to_profile(), both)
    assert conforms_to_profile().matches(replace(agreed, ranges=[*agreed.ranges] * 2))


MEMORY = "needs more memory than one pod may have"
RULE = 'pods "x" is forbidden: maximum memory usage per Container is 1Gi, but limit is 1181116007'


def newcomer(demand: str = MEMORY, created: Any = None, refusal: str = RULE, left: Any = ()) -> quota.AdmissionAttempt:
    return quota.AdmissionAttempt(demand, created, refusal, left)


@pytest.mark.parametrize(
    ("seen", "words"),
    [
        (newcomer(created={"spec": {}}, refusal=""), "a program that needs more memory than one pod may have was"),
        (newcomer("does not say what it needs"), "a program that does not say what it needs was refused"),
        (newcomer(refusal="exceeded quota: q"), 'does not name the rule "maximum memory usage per Container"'),
    ],
)
def test_a_quota_that_is_not_enforced_is_reported(seen: quota.AdmissionAttempt, words: str) -> None:
    assert is_rejected_because(QUOTA_EXCEEDED).matches(newcomer())
    assert words in mismatch(is_rejected_because(QUOTA_EXCEEDED), seen)


def test_a_maximum_for_whole_pods_may_reject_a_pod_before_the_quota_does() -> None:
    demand, rejected = "needs more than the whole system may have", is_rejected_because(QUOTA_EXCEEDED)
    assert rejected.matches(newcomer(demand, refusal="forbidden: [maximum cpu usage per Pod is 8, but limit is 41]"))
    for other in ("minimum cpu usage per Pod is 100m", "maximum cpu usage per Pod is 8.  No limit is specified"):
        assert not rejected.matches(newcomer(demand, refusal=f"forbidden: {other}"))


def test_leftovers_of_a_rejected_pod_are_reported() -> None:
    assert quota.has_left_nothing().matches(newcomer())
    assert mismatch(quota.has_left_nothing(), newcomer(left=["newcomer-1"])) == "newcomer-1 is left behind"


def without_sizes(**resources: Any) -> quota.AdmissionAttempt:
    given = {"limits": SIZES.default, "requests": SIZES.default_request, **resources} if SIZES else {}
    return newcomer("does not say what it needs", {"spec": {"containers": [{"resources": given}]}}, "")


def test_a_pod_without_resources_gets_the_defaults() -> None:
    matcher = quota.has_default_resources(PROFILE)
    assert matcher.matches(without_sizes())
    assert "its limit has cpu nothing" in mismatch(matcher, without_sizes(limits={"memory": "128Mi"}))
    assert "request has memory 33554432 instead of" not in mismatch(matcher, without_sizes(requests=None))
    assert "request has memory nothing" in mismatch(matcher, without_sizes(requests=None))
    assert "exceeded quota" in mismatch(matcher, newcomer("does not say what it needs", None, "exceeded quota"))


def test_a_profile_without_sizes_proves_nothing() -> None:
    with raises_explained(Unknown, headline="sizes"):
        quota.expected_container_sizes(PROFILE.model_copy(update={"container_sizes": None}))


@pytest.mark.parametrize(
    ("strategy", "size", "further"),
    [
        ({"type": "Recreate"}, 3, 0),
        ({"type": "RollingUpdate", "rollingUpdate": {"maxSurge": 1}}, 5, 1),
        ({"rollingUpdate": {"maxSurge": "50%"}}, 5, 3),
        ({}, 5, 2),  # a quarter, rounded up
    ],
)
def test_surge_pods_during_a_rollout(strategy: Any, size: int, further: int) -> None:
    assert capacity.surge(strategy, size) == further


def test_effective_resources_of_one_pod() -> None:
    small = {"resources": {"requests": {"cpu": "50m"}, "limits": {"cpu": "1", "memory": "320Mi"}}}
    first = {"resources": {"limits": {"cpu": "2", "memory": "64Mi"}}}
    resources = capacity.pod_resources({"containers": [small, {}], "initContainers": [first]}, budget_of(seen_quota()))
    assert resources["requests.cpu"] == Decimal("2")  # the first step has a limit only
    assert resources["requests.memory"] == (320 + 32) * 1024**2
    assert resources["limits.cpu"] == Decimal("2")
    assert resources["limits.memory"] == (320 + 128) * 1024**2


def test_every_quota_resource_is_compared_with_its_need() -> None:
    each = {"requests.memory": quota.amount("100Mi"), "limits.memory": quota.amount("1Gi")}
    lines = capacity.compare_with_quota(
        [capacity.WorkloadDemand("a", 20, each), capacity.WorkloadDemand("b", 3, {})], budget_of(seen_quota())
    )
    known = {line.name: line for line in lines}
    assert known["pods"].need == 23
    assert known["requests.memory"].need == quota.amount("2000Mi")
    assert known["limits.memory"].percent_free < 0
    assert known["services"].need == 10


@pytest.mark.parametrize(
    ("lines", "words"),
    [
        ([capacity.QuotaLine("pods", Decimal(23), Decimal(18))], "quota forbids further pods: pods: 23 of 18 needed"),
        ([capacity.QuotaLine("pods", Decimal(28), Decimal(30))], "pods: 28 of 30 needed, 6.7 % left"),
        ([capacity.QuotaLine("limits.cpu", Decimal(19), Decimal(20))], "limits.cpu: 19 of 20 needed, 5.0 % left"),
        ([], "no ResourceQuota"),
    ],
)
def test_a_resource_without_headroom_is_reported(lines: Any, words: str) -> None:
    matcher = capacity.leaves_headroom(Decimal(10))
    assert matcher.matches(capacity.ResourceNeed([capacity.QuotaLine("pods", Decimal(27), Decimal(30))]))
    assert words in mismatch(matcher, capacity.ResourceNeed(lines))


def test_a_cronjob_counts_once_towards_the_quota() -> None:
    api, place = FakeApi(), PROFILE.cluster.namespace
    for part in PROFILE.entries.values():
        spec = {"replicas": 1, "strategy": {"type": "Recreate"}, "template": {"spec": {}}}
        api.put(f"{part.kind.lower()}s", part.name, place, spec=spec)
    api.put("jobs", "migration", place, spec={"template": {"spec": {}}})
    for night in range(3):
        nightly = {"ownerReferences": [{"kind": "CronJob", "name": "report"}]}
        api.put("jobs", f"report-{night}", place, metadata=nightly, spec={"template": {"spec": {}}})
    api.put("pods", "report-0-x", place, spec={}, status={"phase": "Succeeded"})
    api.put("horizontalpodautoscalers", "h", place, spec={"scaleTargetRef": {"name": "another"}, "maxReplicas": 9})
    api.put("limitranges", "l", place, spec={"limits": [RANGE]})
    api.put("resourcequotas", "q", place, **seen_quota())
    system: Any = SimpleNamespace(cluster=api.cluster(), namespace=place, profile=PROFILE)
    (pods,) = [line for line in capacity.compute_peak_need(system).lines if line.name == "pods"]
    assert pods.need == len(PROFILE.entries) + 2


def test_the_profile_expects_nine_claims() -> None:
    names = [name for _, name, _ in volumes.expected_claims(PROFILE)]
    assert len(names) == 9
    assert {"pgdata-jewelry-shop-db-0", "data-redis-2", "data-redis-sentinel-1"} <= set(names)
    with raises_explained(Unknown, headline="names no volume"):
        volumes.expected_claims(PROFILE.model_copy(update={"postgres": {}, "redis": {}}))


GOING = {"deletionTimestamp": "2026-01-01T00:00:00Z"}
BODY: dict[str, Any] = {
    "metadata": {},
    "spec": {"volumeName": "pv-1", "resources": {"requests": {"storage": "1Gi"}}},
    "status": {"phase": "Bound", "capacity": {"storage": "1024Mi"}},
}
USER = volumes.ClaimMount("db-0", True, ["/data"], [volumes.DataFolder("/data/pgroot", "/data")])
CLAIM = volumes.ExpectedClaim("database", "pgdata-db-0", "1Gi", "/data", BODY, [USER])
LOST = "database data is not on a persistent volume"


@pytest.mark.parametrize(
    ("change", "words"),
    [
        ({"body": None}, f"{LOST}: claim pgdata-db-0 is missing"),
        ({"body": {**BODY, "status": {"phase": "Pending"}}}, "claim pgdata-db-0 is Pending"),
        ({"body": {**BODY, "metadata": GOING}}, "claim pgdata-db-0 is being removed"),
        ({"size": "2Gi"}, "claim pgdata-db-0 requests 1Gi and has 1024Mi, but the profile expects 2Gi"),
        ({"users": []}, f"{LOST}: claim pgdata-db-0 is mounted by no ready pod"),
        ({"users": [replace(USER, ready=False)]}, "mounted by no ready pod"),
        ({"users": [USER, replace(USER, pod="db-1")]}, "is shared by db-0, db-1"),
        ({"users": [replace(USER, mounts=["/other"])]}, f"{LOST}: db-0 has pgdata-db-0 at /other"),
        (
            {"users": [replace(USER, folders=[volumes.DataFolder("/tmp/pg", "/")])]},
            f"{LOST}: /tmp/pg of db-0 lies on /",
        ),
        ({"users": [replace(USER, folders=[])]}, "it is unknown where db-0 keeps its data"),
    ],
)
def test_data_that_would_not_survive_is_named(change: dict[str, Any], words: str) -> None:
    matcher = volumes.persist_all_data()
    assert matcher.matches(volumes.ClaimInventory([CLAIM], [])), mismatch(matcher, volumes.ClaimInventory([CLAIM], []))
    assert words in mismatch(matcher, volumes.ClaimInventory([replace(CLAIM, **change)], []))


def test_shared_unused_and_missing_volumes_are_named() -> None:
    matcher = volumes.persist_all_data()
    twice = volumes.ClaimInventory([CLAIM, replace(CLAIM, name="pgdata-db-1")], ["old"])
    assert "several claims are bound to pv-1" in mismatch(matcher, twice)
    assert "claim old is mounted by no pod" in mismatch(matcher, twice)
    assert "the profile names no volume for the cache" in mismatch(
        matcher, volumes.ClaimInventory([CLAIM], [], ["cache"])
    )


@pytest.mark.parametrize(
    ("hard", "used", "more", "found"),
    [
        ({"pods": "20"}, {"pods": "18"}, 2, []),
        ({"pods": "18"}, {"pods": "18"}, 0, []),
        (
            {"pods": "18"},
            {"pods": "17"},
            2,
            ["quota forbids further pods: 17 of 18 are there, 2 more are needed for maxReplicas"],
        ),
        ({"count/pods": "18"}, {"count/pods": "18"}, 1, ["quota forbids further pods: 18 of 18 are there, 1 more"]),
        ({"services": "1"}, {"services": "1"}, 2, []),
    ],
)
def test_a_quota_without_room_for_more_pods_is_reported(
    hard: dict[str, str], used: dict[str, str], more: int, found: list[str]
) -> None:
    body = {"metadata": {"name": "q"}, "spec": {"hard": hard}, "status": {"hard": hard, "used": used}}
    shortfalls = quota.pod_quota_shortfalls(budget_of(body), more)
    assert len(shortfalls) == len(found)
    assert all(message.startswith(begin) for message, begin in zip(shortfalls, found, strict=True))
