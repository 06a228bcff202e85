"""The plugin's entry point: registers etcd with holdfast, and lets `holdfast discover` find it."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from holdfast.plugin.discovery import DeclaredWorkload, DiscoveredComponent, Json, Namespace, PromisesAtRisk
from holdfast.plugin.store import Kind
from holdfast_etcd.store import Etcd, EtcdSection

_CLIENT_PORT = 2379
_IMAGE_NAME = re.compile(r"^etcd ")
# The promise that is at risk without a second replica, a readiness probe, a PodDisruptionBudget, anti-affinity
# or a persistent volume.
_AT_RISK = PromisesAtRisk(spare="DB-103", readiness="DB-102", budget="DB-102", machines="DB-103", volume="DB-104")


def _find_etcd_container(workload: DeclaredWorkload) -> Json | None:
    """Return the spec of the workload's container that runs etcd, or None if it has none."""
    return workload.server(_CLIENT_PORT, _IMAGE_NAME)


def _discover(_namespace: Namespace, workloads: Sequence[DeclaredWorkload]) -> Iterator[DiscoveredComponent]:
    """Yield each etcd cluster among the workloads, with a proposed profile entry and the risks in its manifests."""
    for workload in workloads:
        container = _find_etcd_container(workload)
        if not container:
            continue
        headless_services = [service for service in workload.services if service["spec"].get("clusterIP") == "None"]
        if headless_services:
            entry = {**workload.entry(container, _CLIENT_PORT), "service": headless_services[0]["metadata"]["name"]}
            risks = list(workload.risks(container, _AT_RISK))
            yield DiscoveredComponent(
                "etcd", workload.name, f"an etcd cluster of {workload.size} members", entry, risks
            )
        else:
            description = "an etcd cluster without a headless Service, which holdfast needs to find its members"
            # With an empty section name, it is left out of the profile.
            yield DiscoveredComponent("", workload.name, description, {})


KIND = Kind("etcd", EtcdSection, Etcd, runs=_find_etcd_container, discover=_discover)
