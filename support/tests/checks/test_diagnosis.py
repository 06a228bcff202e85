"""The diagnosis lists causes first, and finds none on a healthy platform."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace
from typing import Any, cast
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.matchers.base import mismatch
from holdfast.checks import diagnosis
from holdfast.checks.diagnosis import AreaDiagnosis
from holdfast.kube.errors import NotFound, error_for
from holdfast.report.outcome import BROKEN, FAILED, PASSED, AllureOutcome, with_diagnosis
from holdfast.scenario.platform.installation import ClientTimeouts
from holdfast.scenario.platform.services import ServiceReader
from holdfast.scenario.platform.workloads import WorkloadReader
from holdfast.stores.postgres.kind import PostgresStore
from holdfast.stores.postgres.settings import failover_settings
from holdfast_examples.jewelry_shop.binding.installation import JewelryShop
from holdfast_examples.jewelry_shop.binding.settings import JewelryShopSettings
from support.tests import diagnoses
from support.tests.explained import raises_explained, texts
from support.tests.fakes.platforms import on_cluster
from support.tests.fakes.shop_profile import SHOP

NS = "jewelry-shop"
NOW = datetime(2026, 1, 1, tzinfo=UTC)  # by the clock of the cluster, which is not that of the suite
WELL = {"type": "ScalingActive", "status": "True"}
NO_FIGURES = {"type": "ScalingActive", "status": "False", "reason": "FailedGetResourceMetric", "message": "no answer"}
YOUNG = {**NO_FIGURES, "message": "did not receive metrics for targeted pods (pods might be unready)"}
FENCE = {"metadata": {"name": "default-deny"}, "spec": {"podSelector": {}}}


class Answers:
    """A cluster that answers from a dictionary; lists of anything else are empty."""

    def __init__(self, objects: dict[tuple[str, str], Any], lists: dict[str, list[Any]]) -> None:
        self.objects, self.lists = objects, lists

    def now(self) -> datetime:
        return NOW

    def get(self, kind: str, name: str, namespace: str | None = None) -> Any:
        found = self.objects.get((kind, name))
        if found is None:
            raise NotFound(404, "NotFound", name)
        return found

    def list(self, kind: str, namespace: str | None = None, labels: str = "", fields: str = "") -> list[Any]:
        return self.lists.get(kind, []) if kind != "pods" or "nginx" in labels else []


def shop(
    *,
    conditions: Any = (WELL,),
    available: str = "True",
    settings: Any = None,
    policies: Any = (FENCE,),
    strangers: Sequence[str] = (),
    target: int = 8080,
) -> JewelryShop:
    profile = SHOP
    hpa = {"status": {"conditions": list(conditions), "currentReplicas": 3, "desiredReplicas": 3}}
    service = {"status": {"conditions": [{"type": "Available", "status": available, "reason": "MissingEndpoints"}]}}
    objects = {
        ("horizontalpodautoscalers", profile.autoscaler.name): hpa,
        ("apiservices", "v1beta1.metrics.k8s.io"): service,
        ("configmaps", profile.own["settings"]): {"data": {}},
        ("services", "nginx-service"): {"metadata": {"name": "nginx-service"}, "spec": {"ports": [{"port": 80}]}},
    }
    ready = {"conditions": [{"type": "Ready", "status": "True"}], "phase": "Running", "podIP": "10.0.0.1"}
    by_set, by_hand = {"kind": "ReplicaSet", "name": "nginx"}, {"kind": "Deployment", "name": "nginx"}
    pod = {
        "metadata": {"name": "nginx-1", "uid": "1", "labels": {"component": "nginx"}, "ownerReferences": [by_set]},
        "spec": {"nodeName": "one", "containers": []},
        "status": ready,
    }
    sets = [{"metadata": {"name": "nginx", "ownerReferences": [by_hand]}}]
    ends = [
        {"addresses": ["10.0.0.1"], "targetRef": {"name": "nginx-1"}},
        *({"addresses": [f"10.0.1.{number}"], "targetRef": {"name": name}} for number, name in enumerate(strangers)),
    ]
    cluster = Answers(
        objects,
        {
            "networkpolicies": list(policies),
            "pods": [pod],
            "replicasets": sets,
            "endpointslices": [{"endpoints": ends, "ports": [{"port": target}]}],
        },
    )
    live = {"ttl": 20, "loop_wait": 2} if settings is None else settings
    database = MagicMock(spec=PostgresStore)
    database.entry, database.system = profile.postgres["database"], SimpleNamespace(clients=ClientTimeouts)
    database.failover_report = lambda limit: PostgresStore.failover_report(database, limit)
    database.settings.return_value = live
    database.manager.timing = failover_settings
    database.history.return_value = [[1, 2, "no recovery target", "now", "db-0"]]
    parts = WorkloadReader(cast(Any, cluster), profile)
    system = SimpleNamespace(
        cluster=cluster, profile=profile, namespace=NS, components=[database], parts=parts, clients=ClientTimeouts
    )
    system.platform = on_cluster(cast(Any, cluster))
    system.own = JewelryShopSettings(**profile.own)
    system.observer = SimpleNamespace(refusing=lambda places: {(ip, port) for ip, port in places if port != 8080})
    system.service_reader = ServiceReader(cast(Any, cluster), profile, parts)
    return cast(JewelryShop, system)


@pytest.mark.parametrize("area", ["growth", "failover", "fences"])
def test_a_healthy_platform_has_no_cause(area: str) -> None:
    finding = diagnosis.diagnose(shop(), area)
    assert diagnoses.names_no_cause().matches(finding)
    assert diagnoses.has_observations_and_causes_first().matches(finding)


def test_a_long_lease_is_not_blamed_for_unrelated_failures() -> None:
    slow = shop(settings={"ttl": 80, "loop_wait": 2})
    assert diagnosis.diagnose(slow, "failover").causes == ["lease of 80 s makes takeover slower than 30 s"]
    assert diagnosis.known_causes(slow) == diagnosis.known_causes(shop())


def test_newly_started_pods_are_not_a_cause() -> None:
    assert diagnosis.known_causes(shop(conditions=[YOUNG])) == diagnosis.known_causes(shop())


@pytest.mark.parametrize(("age_s", "named"), [(5, False), (90, True)])
def test_missing_metrics_are_a_cause_once_overdue(age_s: float, named: bool) -> None:
    since = (NOW - timedelta(seconds=age_s)).isoformat()
    condition = {**NO_FIGURES, "message": "no metrics returned from resource metrics API", "lastTransitionTime": since}
    found = diagnosis.diagnose(shop(conditions=[condition]), "growth").causes
    assert bool(found) is named


def test_a_profile_without_workloads_is_no_cause() -> None:
    system: Any = shop()
    system.parts, system.service_reader = SimpleNamespace(states=list), SimpleNamespace(read=list)
    assert diagnosis.diagnose(system, "parts").causes == []


@pytest.mark.parametrize(
    ("area", "changes", "cause"),
    [
        ("growth", {"available": "False"}, "autoscaler has no metrics: metrics API not available (MissingEndpoints)"),
        ("growth", {"conditions": [NO_FIGURES]}, "autoscaler ScalingActive: FailedGetResourceMetric (no answer)"),
        ("failover", {"settings": {"ttl": 20, "loop_wait": 2, "pause": True}}, "the failover is paused"),
    ],
)
def test_the_cause_is_named_first(area: str, changes: dict[str, Any], cause: str) -> None:
    finding = diagnosis.diagnose(shop(**changes), area)
    assert cause in mismatch(diagnoses.names_no_cause(), finding)
    assert cause in finding.lines()[0]
    assert cause in "\n".join(texts(diagnosis.known_causes(shop(**changes))))


@pytest.mark.parametrize(
    ("way", "told"), [("Ingress", "no ingress is allowed to front"), ("Egress", "front has no allowed egress")]
)
def test_a_policy_that_isolates_a_workload_is_named(way: str, told: str) -> None:
    deny = {"metadata": {"name": "deny"}, "spec": {"podSelector": {}, "policyTypes": [way]}}
    allow = {"metadata": {"name": "allow"}, "spec": {"podSelector": {}, "policyTypes": [way], way.lower(): [{}]}}
    assert diagnosis.diagnose(shop(policies=[deny]), "fences").causes == [f"{told}: network policy deny"]
    assert diagnosis.diagnose(shop(policies=[deny, allow]), "fences").causes == []


TERMINATED = "FATAL:  terminating connection due to administrator command"
COMMIT_ENDED = (
    "WARNING:  canceling the wait for synchronous replication and terminating connection due to administrator command"
)


@pytest.mark.parametrize(
    ("log", "error"),
    [
        ("12:00 [7] ERROR:  permission denied\n12:00 [7] STATEMENT:  INSERT", "ERROR:  permission denied"),
        (
            r'{"exc_info": "Traceback:\n  x\npsycopg.errors.DiskFull: no room", "a": 1}',
            "psycopg.errors.DiskFull: no room",
        ),
        ("KeyError: 'a'\nValueError: no price\nGET / 200", "ValueError: no price"),
        ('{"level": "INFO", "msg": "GET / 200"}', ""),
        (f"12:00 [7] {TERMINATED}", TERMINATED),
        (f"12:00 [6] ERROR:  disk full\n12:00 [7] {COMMIT_ENDED}\n12:00 [7] {TERMINATED}", "ERROR:  disk full"),
        (f"12:00 [7] {COMMIT_ENDED}\n12:00 [7] {TERMINATED}\n12:01 [8] {TERMINATED}", TERMINATED),
        ('12:00 [6] ERROR:  unrecognized configuration parameter "pool_version"', ""),
    ],
)
def test_the_last_error_in_a_log_is_quoted(log: str, error: str) -> None:
    system = shop()
    cast(Any, system.cluster).logs = lambda *_, **__: log
    assert diagnosis.logged_errors(system) == ([f"front has logged {error}"] if error else [])


def test_a_system_may_do_without_network_policies() -> None:
    assert diagnosis.diagnose(shop(policies=[]), "fences").causes == []


def test_a_job_that_gets_the_requests_of_customers_is_one_clear_cause() -> None:
    message = "the Service nginx-service also leads to pod a-migration, which does not belong to the Deployment nginx"
    assert [message] == [
        cause for cause in texts(diagnosis.known_causes(shop(strangers=["a-migration"]))) if "a-migration" in cause
    ]


def test_a_service_that_leads_to_a_port_where_nobody_listens_is_one_clear_cause() -> None:
    message = "nginx-service routes to port 8001, where no process listens: 10.0.0.1"
    assert [message] == [cause for cause in texts(diagnosis.known_causes(shop(target=8001))) if "listens" in cause]


def test_an_unready_pod_is_reported_with_its_probe_failure() -> None:
    system, message = shop(), "Readiness probe failed: HTTP probe failed with statuscode: 404"
    lists, objects = cast(Any, system.cluster).lists, cast(Any, system.cluster).objects
    objects["deployments", "nginx"] = {"metadata": {"creationTimestamp": NOW.isoformat()}, "spec": {"replicas": 3}}
    lists["replicasets"][0]["metadata"]["labels"] = {}
    lists["pods"][0]["status"]["conditions"][0]["status"] = "False"
    lists["events"] = [
        {"message": message, "lastTimestamp": "2026-01-01T00:00:09Z"},
        {"message": "Readiness probe failed: connection refused", "lastTimestamp": "2026-01-01T00:00:01Z"},
        {"message": "Liveness probe failed: connection refused", "lastTimestamp": "2026-01-01T00:00:11Z"},
    ]
    assert [cause for cause in texts(diagnosis.known_causes(system)) if "nginx-1" in cause] == [f"nginx-1: {message}"]


def test_a_missing_metrics_api_is_named_too() -> None:
    system = shop()
    del cast(Any, system.cluster).objects["apiservices", "v1beta1.metrics.k8s.io"]
    assert "metrics API not available" in diagnosis.diagnose(system, "growth").causes[0]


@pytest.mark.parametrize(
    ("selector", "told"),
    [
        ({"matchLabels": {"component": "nginx"}}, "1 of 1 pods are selected by one"),
        ({"matchLabels": {"component": "django"}}, "0 of 1 pods are selected by one; not nginx-1"),
    ],
)
def test_a_pod_without_a_policy_is_listed_but_not_a_cause(selector: dict[str, Any], told: str) -> None:
    policy = {"metadata": {"name": "x"}, "spec": {"podSelector": selector}}
    found = diagnosis.diagnose(shop(policies=[policy]), "fences")
    assert (found.observations[-1], found.causes) == (told, [])


def test_unreadable_settings_are_inconclusive() -> None:
    with raises_explained(Unknown, headline="cannot be read"):
        diagnosis.diagnose(shop(settings={}), "failover")


def test_a_diagnosis_that_says_nothing_or_too_late_does_not_match() -> None:
    assert "says nothing" in mismatch(diagnoses.has_observations_and_causes_first(), AreaDiagnosis("parts", [" "]))
    late = AreaDiagnosis("parts", ["x"], [f"cause {number}" for number in range(12)])
    assert "not within the first 10 lines: cause 11" in mismatch(diagnoses.has_observations_and_causes_first(), late)


def test_a_failing_check_does_not_hide_other_causes() -> None:
    system = shop(settings={"pause": True})
    cast(Any, system.cluster).get = lambda *_: (_ for _ in ()).throw(error_for(500, "x", "y"))
    assert "no member may take over: the failover is paused" in diagnosis.known_causes(system)


def test_an_injected_fault_is_not_reported_as_the_cause() -> None:
    red = AllureOutcome(FAILED, Explanation("It stayed in service.", observations=["it is ready"], details=["more"]))
    explanation = with_diagnosis(red, [], meanwhile=["database has 0 of 1 replicas"]).explanation
    assert explanation.causes == ()
    assert [entry.text for entry in explanation.entries()] == ["it is ready", "database has 0 of 1 replicas", "more"]


def test_causes_follow_the_headline_of_every_failed_result() -> None:
    red = AllureOutcome(FAILED, Explanation("A sale is missing.", observations=["9 sales"]))
    cause = "scheduler celery-beat has 0 of 1 replicas"
    assert [entry.text for entry in with_diagnosis(red, [cause, cause]).explanation.entries()] == [cause, "9 sales"]
    assert with_diagnosis(AllureOutcome(BROKEN, ""), ["a"]).explanation.causes == ("a",)
    assert with_diagnosis(AllureOutcome(PASSED), ["a"]) == AllureOutcome(PASSED)
    many = with_diagnosis(red, [str(number) for number in range(20)])
    assert len(many.message.splitlines()) <= 10


@pytest.mark.parametrize(
    ("name", "port", "told"),
    [
        ("front", {"number": 80}, ""),
        ("front", {"name": "http"}, ""),
        ("front", {"number": 8099}, "the Ingress shop leads to port 8099 of the Service front, which has no such port"),
        ("back", {"number": 80}, "the Ingress shop leads to port 80 of the Service back, which does not exist"),
    ],
)
def test_an_ingress_that_leads_nowhere_is_a_cause(name: str, port: dict[str, object], told: str) -> None:
    paths = {"paths": [{"backend": {"service": {"name": name, "port": port}}}]}
    rules = [{"host": host, "http": paths} for host in (SHOP.site.host, "of.somebody.else")]
    system: Any = shop()
    system.cluster.lists["ingresses"] = [{"metadata": {"name": "shop"}, "spec": {"rules": rules}}]
    system.cluster.lists["services"] = [
        {"metadata": {"name": "front"}, "spec": {"ports": [{"name": "http", "port": 80}]}}
    ]
    assert [cause for cause in texts(diagnosis.known_causes(system)) if "Ingress" in cause] == ([told] if told else [])


def test_a_metrics_api_that_was_never_installed_is_no_cause_of_other_trouble() -> None:
    system = shop(conditions=[NO_FIGURES])
    del system.cluster.objects["apiservices", "v1beta1.metrics.k8s.io"]
    assert diagnosis.known_causes(system) == diagnosis.known_causes(shop())
    assert "autoscaler has no metrics" in diagnosis.diagnose(system, "growth").causes[0]
