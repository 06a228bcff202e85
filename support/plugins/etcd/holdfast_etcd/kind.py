"""What the entry point names: etcd as a kind of store, and how `holdfast discover` recognises it."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from holdfast.plugin.discovery import DeclaredWorkload, Found, Json, Namespace, PromisesAtRisk
from holdfast.plugin.store import Kind
from holdfast_etcd.store import Etcd, EtcdSection

_PORT = 2379
_AT_RISK = PromisesAtRisk(spare="DB-103", readiness="DB-102", budget="DB-102", machines="DB-103", volume="DB-104")


def _server_of(one: DeclaredWorkload) -> Json | None:
    return one.server(_PORT, re.compile(r"^etcd "))


def _discover(_: Namespace, workloads: Sequence[DeclaredWorkload]) -> Iterator[Found]:
    for one, server in ((one, server) for one in workloads if (server := _server_of(one))):
        headless = [body["metadata"]["name"] for body in one.services if body["spec"].get("clusterIP") == "None"]
        if headless:
            entry = {**one.entry(server, _PORT), "service": headless[0]}
            yield Found("etcd", one.name, f"an etcd of {one.size} members", entry, list(one.risks(server, _AT_RISK)))
        else:
            yield Found(
                "", one.name, "an etcd without a headless Service, by which holdfast would find its members", {}
            )


KIND = Kind("etcd", EtcdSection, Etcd, runs=_server_of, discover=_discover)
