"""A Service's pods are checked at its target port, whichever port the profile gives for them."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

import pytest

from holdfast.checks.workloads import readiness
from holdfast.kube import Json
from holdfast.profiles import Profile
from holdfast.scenario.platform.services import ServiceReader
from holdfast.scenario.platform.workloads import Workload, WorkloadReader
from support.tests.controls.control import fake
from support.tests.fakes.faults_fakes import FakeCluster, ready_pod

PROFILE = Profile.model_validate(
    {
        "promises": ["web"],
        "cluster": {"namespace": "shop"},
        "web": {"site": {"url": "http://till"}},
        "workloads": {"till": {"statefulset": "db", "replicas": 2, "port": 8000, "service": "till:80"}},
    }
)
HTTP = {"name": "http", "port": 80}
METRICS = {"name": "figures", "port": 9100}


def system_of(listening: Collection[int], spec: Json, ports: Any) -> Any:
    """Two instances that listen on some ports, behind a Service that leads to others."""
    cluster, ips = FakeCluster(), ["10.0.0.0", "10.0.0.1"]
    for number, ip in enumerate(ips):
        pod = ready_pod(f"db-{number}")
        pod["status"]["podIP"] = ip
        cluster.put("pods", pod, "shop")
    cluster.put("statefulsets", {"metadata": {"name": "db"}, "spec": {"replicas": 2}}, "shop")
    cluster.put("services", {"metadata": {"name": "till"}, "spec": spec}, "shop")
    entries = [{"addresses": [ip], "targetRef": {"name": f"db-{number}"}} for number, ip in enumerate(ips)]
    metadata = {"name": "till-1", "labels": {"kubernetes.io/service-name": "till"}}
    cluster.put("endpointslices", {"metadata": metadata, "endpoints": entries, "ports": ports}, "shop")

    def health_check_error(ip: str, within: float, port: int) -> str:
        return "" if port in listening else "answers not connected"

    return fake(
        service_reader=ServiceReader(cluster.as_cluster(), PROFILE, WorkloadReader(cluster.as_cluster(), PROFILE)),
        the=lambda *_: fake(health_check_error=health_check_error, entry=fake(health="/health")),
        observer=fake(refusing=lambda places: {(ip, port) for ip, port in places if port not in listening}),
    )


@pytest.mark.parametrize(
    ("spec", "ports"),
    [
        ({"ports": [HTTP, METRICS]}, [{"name": "figures", "port": 9}, {"name": "http", "port": 8000}]),
        ({"ports": [{"port": 80}]}, [{"port": 8000}]),
    ],
)
def test_pods_are_checked_at_the_services_target_port(spec: Json, ports: Any) -> None:
    seen = readiness.read_service_endpoints(system_of([8000], spec, ports))
    assert [service.complaints() for service in seen.addresses] == [[]]
    assert seen.late_or_failed(5) == []


def test_a_target_port_without_a_listener_is_reported_although_the_pods_are_healthy() -> None:
    seen = readiness.read_service_endpoints(system_of([8000], {"ports": [HTTP]}, [{"name": "http", "port": 8001}]))
    assert seen.late_or_failed(5) == [
        "till routes to port 8001, where no process listens: 10.0.0.0, 10.0.0.1",
        "till: 10.0.0.0:8001 answers not connected",
        "till: 10.0.0.1:8001 answers not connected",
    ]


def test_a_missing_listener_is_also_reported_without_a_health_page() -> None:
    system = system_of([8000], {"ports": [HTTP]}, [{"name": "http", "port": 8001}])
    system.profile = fake(entry=lambda _: fake(health="", grpc=0))
    system.the = lambda _, name: Workload(system, name)
    assert readiness.read_service_endpoints(system).late_or_failed(5) == [
        "till routes to port 8001, where no process listens: 10.0.0.0, 10.0.0.1"
    ]


def test_a_target_port_that_no_pod_has_is_reported() -> None:
    seen = readiness.read_service_endpoints(system_of([8000], {"ports": [HTTP]}, None))
    assert seen.addresses[0].complaints() == ["till maps 80 to a targetPort that no pod has"]
    assert seen.late_or_failed(5) == ["no Service has an endpoint"]


def test_a_headless_service_is_checked_at_the_service_port() -> None:
    spec = {"clusterIP": "None", "ports": [HTTP]}
    seen = readiness.read_service_endpoints(system_of([8000], spec, [{"name": "http", "port": 8000}]))
    assert seen.late_or_failed(5)[0] == "till routes to port 80, where no process listens: 10.0.0.0, 10.0.0.1"
