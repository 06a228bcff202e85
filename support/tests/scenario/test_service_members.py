"""Who belongs behind a Service: all ready pods, those of one role or version, or a proxy; in one address family."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

import pytest

from holdfast.kube import Json
from holdfast.profiles import Profile
from holdfast.scenario.platform.services import ServiceReader
from holdfast.scenario.platform.workloads import WorkloadReader
from support.tests.fakes.faults_fakes import FakeCluster, ready_pod

PLAIN = {"statefulset": "db", "replicas": 2, "port": 5432, "service": "db"}
SECTIONS: dict[str, Json] = {
    "workload": {"workloads": {"db": PLAIN}},
    "versions": {"workloads": {"db": PLAIN | {"statefulset": ["db", "db-canary"]}}},
    "database": {"postgres": {"db": PLAIN | {"account": {"secret": "db/password"}}}},
}
V4, V6 = ("10.0.0.0", "10.0.0.1"), ("fd00::a", "fd00::b")
ALL, PRIMARY = {"app": "db"}, {"app": "db", "duty": "primary"}


def told(section: str, selector: Json | None, *slices: Mapping[str, str], ips: Sequence[str] = V4) -> list[str]:
    """Of two ready pods, db-0 is the primary. Each slice: address -> the pod that it names."""
    cluster = FakeCluster()
    for number, ip in enumerate(ips):
        pod = ready_pod(f"db-{number}")
        pod["status"]["podIP"], pod["metadata"]["labels"] = ip, ALL if number else PRIMARY
        cluster.put("pods", pod, "shop")
    service = {"metadata": {"name": "db"}, "spec": {"selector": selector, "ports": [{"port": 5432}]}}
    cluster.put("services", service, "shop")
    for number, behind in enumerate(slices):
        entries = [{"addresses": [ip], **({"targetRef": {"name": pod}} if pod else {})} for ip, pod in behind.items()]
        metadata = {"name": f"db-{number}", "labels": {"kubernetes.io/service-name": "db"}}
        body = {
            "endpoints": entries,
            "ports": [{"port": 5432}],
            "addressType": "IPv6" if ":" in "".join(behind) else "IPv4",
        }
        cluster.put("endpointslices", {"metadata": metadata, **body}, "shop")
    profile = Profile.model_validate({"promises": [], "cluster": {"namespace": "shop"}, **SECTIONS[section]})
    (address,) = ServiceReader(cluster.as_cluster(), profile, WorkloadReader(cluster.as_cluster(), profile)).read()
    return address.complaints()


def both(ips: Sequence[str]) -> dict[str, str]:
    return {ip: f"db-{number}" for number, ip in enumerate(ips)}


@pytest.mark.parametrize("ips", [V4, V6])
def test_a_dual_stack_service_is_read_in_the_family_of_the_pods(ips: Sequence[str]) -> None:
    assert told("workload", ALL, both(V4), both(V6), ips=ips) == []
    lost = [both(family_ips[:1] if family_ips == ips else family_ips) for family_ips in (V4, V6)]
    assert told("workload", ALL, *lost, ips=ips) == [f"db does not route to the ready pods at {ips[1]}"]


@pytest.mark.parametrize("section", ["database", "versions"])
@pytest.mark.parametrize("selector", [PRIMARY, None], ids=["by a label", "by a controller"])
def test_a_service_may_have_the_pods_of_one_role_or_version(section: str, selector: Json | None) -> None:
    assert told(section, selector, {V4[0]: "db-0"}) == []
    assert told(section, selector)[0] == "db has no ready endpoints"


def test_a_service_of_a_plain_workload_must_have_all_its_pods() -> None:
    assert told("workload", PRIMARY, {V4[0]: "db-0"}) == [f"db does not route to the ready pods at {V4[1]}"]


def test_a_member_that_the_selector_has_must_be_behind_the_service() -> None:
    assert told("database", ALL, {V4[0]: "db-0"}) == [f"db does not route to the ready pods at {V4[1]}"]


def test_a_stores_service_may_route_to_a_proxy_but_a_workloads_may_not() -> None:
    pooler = {"10.0.9.9": "pooler-1"}
    assert told("database", {"app": "pooler"}, pooler) == []
    assert "db has endpoints that are not ready pods of its workload: 10.0.9.9" in told(
        "workload", {"app": "pooler"}, pooler
    )


def test_a_former_member_is_no_proxy() -> None:
    assert "db has endpoints that are not ready pods of its workload: 10.0.9.9" in told(
        "database", None, {"10.0.9.9": "db-7"}
    )
    assert "db has endpoints that are not ready pods of its workload: 10.0.9.9" in told(
        "database", None, {"10.0.9.9": "db-0"}
    )


def test_a_foreign_pod_beside_the_members_is_not_a_proxy() -> None:
    (found,) = told("database", ALL, both(V4) | {"10.0.9.9": "backup-1"})
    assert found.startswith("the Service db also leads to pod backup-1")
