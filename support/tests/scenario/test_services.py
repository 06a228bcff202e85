"""Whoever is behind a Service is asked where its callers arrive, whatever the profile says of the instances."""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

import pytest

from holdfast.checks.workloads import readiness
from holdfast.kube import Json
from holdfast.profiles import Profile
from holdfast.scenario.platform.services import Addresses
from holdfast.scenario.platform.workloads import Parts, Workload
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
FIGURES = {"name": "figures", "port": 9100}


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

    def silence(ip: str, within: float, port: int) -> str:
        return "" if port in listening else "answers not connected"

    return fake(
        addresses=Addresses(cluster.as_cluster(), PROFILE, Parts(cluster.as_cluster(), PROFILE)),
        the=lambda *_: fake(silence=silence, entry=fake(health="/health")),
        observer=fake(refusing=lambda places: {(ip, port) for ip, port in places if port not in listening}),
    )


@pytest.mark.parametrize(
    ("spec", "ports"),
    [
        ({"ports": [HTTP, FIGURES]}, [{"name": "figures", "port": 9}, {"name": "http", "port": 8000}]),
        ({"ports": [{"port": 80}]}, [{"port": 8000}]),
    ],
)
def test_callers_of_a_service_arrive_where_it_leads(spec: Json, ports: Any) -> None:
    seen = readiness.look_up(system_of([8000], spec, ports))
    assert [one.complaints() for one in seen.addresses] == [[]]
    assert seen.late_or_failed(5) == []


def test_a_port_where_nobody_listens_is_named_although_the_instances_answer_at_their_own() -> None:
    seen = readiness.look_up(system_of([8000], {"ports": [HTTP]}, [{"name": "http", "port": 8001}]))
    assert seen.late_or_failed(5) == [
        "till leads to port 8001, where no process listens: 10.0.0.0, 10.0.0.1",
        "till: 10.0.0.0:8001 answers not connected",
        "till: 10.0.0.1:8001 answers not connected",
    ]


def test_it_is_named_also_of_a_part_that_has_no_health_page() -> None:
    system = system_of([8000], {"ports": [HTTP]}, [{"name": "http", "port": 8001}])
    system.profile = fake(entry=lambda _: fake(health="", grpc=0))
    system.the = lambda _, name: Workload(system, name)
    assert readiness.look_up(system).late_or_failed(5) == [
        "till leads to port 8001, where no process listens: 10.0.0.0, 10.0.0.1"
    ]


def test_a_port_that_no_instance_has_is_named() -> None:
    seen = readiness.look_up(system_of([8000], {"ports": [HTTP]}, None))
    assert seen.addresses[0].complaints() == ["till leads from 80 to a port that no pod has"]
    assert seen.late_or_failed(5) == ["no Service has an endpoint"]


def test_a_name_without_an_address_of_its_own_leads_to_the_port_that_is_called() -> None:
    spec = {"clusterIP": "None", "ports": [HTTP]}
    seen = readiness.look_up(system_of([8000], spec, [{"name": "http", "port": 8000}]))
    assert seen.late_or_failed(5)[0] == "till leads to port 80, where no process listens: 10.0.0.0, 10.0.0.1"
