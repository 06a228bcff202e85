"""Patroni, which runs in each member's pod: its DCS records in Kubernetes, and its REST API."""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Collection, Mapping, Sequence
from typing import Any

from holdfast.base.hosts import with_port
from holdfast.clients.http import HttpResponse
from holdfast.failover.access import Access, access_denied
from holdfast.failover.store import Store
from holdfast.faults.base import Fault
from holdfast.kube import Json, NotFound
from holdfast.scenario.platform.installation import Clients
from holdfast.scenario.platform.workloads import Pod
from holdfast.stores.postgres.managers.patroni.section import PatroniSection
from holdfast.stores.postgres.managers.patroni.switchover import PatroniSwitchover, PatroniSwitchoverRequest
from holdfast.stores.postgres.settings import FailoverSettings, failover_settings

_ASK_S = 3.0  # seconds; one that is well answers in milliseconds
_LEADING = ("leader", "master", "primary", "standby_leader")
_RUNNING = ("running", "streaming", "in archive recovery")
# What OpenSSL says of an answer that is no TLS.
_NO_TLS = re.compile(
    r"wrong.version.number|record.layer.failure|packet.length.too.long|unknown.protocol", re.IGNORECASE
)
_CERTIFICATE = "Its REST API must answer GET without a client certificate: `restapi.verify_client: optional`."


class Patroni:
    """See Manager."""

    repoints_replicas = True
    mode_name = "synchronous_mode"

    def __init__(self, database: Store, entry: PatroniSection) -> None:
        self._database, self._entry, self._system = database, entry, database.system
        self._access = Access(database, entry.port, "patroni.port", _CERTIFICATE, [database.entry.port])
        self._scheme = ""  # of its API, once that has answered

    def leader(self, address: Json) -> str:
        """Often its record is on that very object, so that both change at the same moment."""
        named = str((address["metadata"].get("annotations") or {}).get("leader", "")) or self._noted("", "leader")
        return named or next(iter(self._told_as(*_LEADING)), "")

    def renewal(self) -> str:
        """When the leader lease was last renewed; empty where the DCS is not Kubernetes."""
        return self._noted("", "renewTime")

    def synchronous(self) -> str | None:
        return self._noted("-sync", "sync_standby") or ",".join(self._told_as("sync_standby", "quorum_standby"))

    def named_by(self, pod: Pod, within: float) -> tuple[Sequence[str] | None, str]:
        answer = self._ask(pod, "/cluster", within)
        foreign = answer.status < 500 and not (isinstance(answer.body, dict) and "members" in answer.body)
        if answer.status and foreign and not self._access.proven:  # a 5xx is Patroni's own trouble
            seen = f"{pod.name} answers GET /cluster on port {self._entry.port} with {answer.status} and no members"
            remedy = "Name the port of Patroni's REST API, which wants no sign-in for GET (key `patroni.port`)."
            raise access_denied(self._database.name, seen, remedy)
        members = (answer.body or {}).get("members", []) if isinstance(answer.body, dict) else []
        return [str(one["name"]) for one in members if one.get("role") in _LEADING], answer.error

    def stopped(self) -> Collection[str]:
        members = self._told("/cluster").get("members", [])
        return [str(one["name"]) for one in members if one.get("state", "running") not in _RUNNING]

    def demand_access(self, pods: Sequence[Pod], errors: Mapping[str, str]) -> None:
        self._access.judge(pods, errors, running=len(pods) >= self._database.entry.least)

    def settings(self) -> Mapping[str, Any]:
        settings: Mapping[str, Any] = json.loads(self._noted("-config", "config") or "{}") or self._told("/config")
        return settings

    def timing(self, settings: Mapping[str, Any], clients: Clients) -> FailoverSettings:
        return failover_settings(settings, clients)

    def history(self) -> list[list[Any]]:
        found: list[list[Any]] = json.loads(self._noted("-config", "history") or "[]") or self._told("/history")
        return found or []

    def handover(self, leader: Pod, candidate: str, *, awaited: bool) -> Fault:
        kind = PatroniSwitchover if awaited else PatroniSwitchoverRequest

        def leads() -> str:
            return next(iter(self.named_by(leader, _ASK_S)[0] or ()), "")

        leads()  # which finds out the scheme
        place, scheme = self._database.place(leader), self._scheme or "http"
        return kind(place, leader.name, candidate, self._entry.port, scheme=scheme, leads=leads)

    def drops_slot(self, name: str) -> bool:
        """It drops the slot of a member that has left its DCS, unless the slot is permanent."""
        members = {re.sub(r"[-.]", "_", pod.name) for pod in self._database.pods()}
        return name in members and name not in (self.settings().get("slots") or {})

    def _noted(self, which: str, key: str) -> str:
        """What it has noted in the cluster: on Endpoints or on ConfigMaps; empty when it does so elsewhere."""
        scope = self._entry.scope or self._database.entry.name
        for kind, name in (("endpoints", f"{scope}{which}"), ("configmaps", f"{scope}{which or '-leader'}")):
            with contextlib.suppress(NotFound):
                found = self._system.cluster.get(kind, name, self._system.namespace)
                notes = found["metadata"].get("annotations") or {}
                if key in notes:
                    return str(notes[key])
        return ""

    def _told(self, path: str) -> Any:
        """The JSON from the first member that answers; an empty mapping when none does."""
        answers = (self._ask(pod, path, _ASK_S) for pod in self._database.ready_pods())
        return next((answer.body for answer in answers if answer.status == 200 and answer.body), {})

    def _told_as(self, *roles: str) -> list[str]:
        """The members with one of these roles by the REST API, where the DCS is not Kubernetes."""
        if self._noted("-config", "config"):
            return []
        return [str(one["name"]) for one in self._told("/cluster").get("members", []) if one.get("role") in roles]

    def _ask(self, pod: Pod, path: str, within: float) -> HttpResponse:
        """TLS is tried first: Patroni logs an error for plain HTTP on its HTTPS port, and none the other way round."""
        for scheme in [self._scheme] if self._scheme else ("https", "http"):
            url = f"{scheme}://{with_port(pod.ip, self._entry.port)}{path}"
            came = self._system.observer.ask_http(url, within=within)
            if came.status:
                self._scheme = scheme
            if self._scheme or not _NO_TLS.search(came.error):
                break
        return HttpResponse(
            "GET", path, came.status or 0, came.text, came.headers or {}, came.duration, came.error or ""
        )
