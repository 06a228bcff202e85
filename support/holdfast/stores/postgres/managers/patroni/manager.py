"""Reads Patroni's state from its DCS objects in Kubernetes, and from the REST API in each member's pod."""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Collection, Mapping, Sequence
from typing import Any

from holdfast.plugin.discovery import Json
from holdfast.plugin.faults import Fault, NotFound
from holdfast.plugin.store import Access, ClientTimeouts, Finding, HttpResponse, Pod, Store, access_denied, with_port
from holdfast.stores.postgres.managers.patroni.rules import detect_missing_failsafe
from holdfast.stores.postgres.managers.patroni.section import PatroniSection
from holdfast.stores.postgres.settings import FailoverSettings, failover_settings
lazy from holdfast.stores.postgres.managers.patroni.switchover import PatroniSwitchover, PatroniSwitchoverRequest

_REQUEST_TIMEOUT_S = 3.0  # a healthy member responds in milliseconds
_PRIMARY_ROLES = ("leader", "master", "primary", "standby_leader")
_RUNNING_STATES = ("running", "streaming", "in archive recovery")
# OpenSSL's errors for a response that is not TLS.
_NO_TLS = re.compile(
    r"wrong.version.number|record.layer.failure|packet.length.too.long|unknown.protocol", re.IGNORECASE
)
_CERTIFICATE_REMEDY = (
    "Let Patroni's REST API accept GET without a client certificate: `restapi.verify_client: optional`."
)


class Patroni:
    """The `Manager` for Patroni, which reports the primary and the settings, and requests switchovers."""

    repoints_replicas = True
    mode_name = "synchronous_mode"

    def __init__(self, database: Store, entry: PatroniSection) -> None:
        self._database, self._entry, self._system = database, entry, database.system
        self._access = Access(database, entry.port, "patroni.port", _CERTIFICATE_REMEDY, [database.entry.port])
        self._scheme = ""  # "http" or "https", once the API has responded
        self._dcs_kinds = ("endpoints", "configmaps")  # the kind that has last had one of Patroni's keys comes first

    def recorded_primary(self, address: Json) -> str:
        """Return the name of the primary that Patroni has recorded, or an empty string.

        `address` is the write Service's Endpoints object. Patroni often keeps its leader key there, so reading it first
        gives a name and an address from the same moment.
        """
        endpoint_annotations = address["metadata"].get("annotations") or {}
        name = str(endpoint_annotations.get("leader", "")) or self._read_annotation("", "leader")
        return name or next(iter(self._members_with_role(*_PRIMARY_ROLES)), "")

    def renewal(self) -> str:
        """Return when the leader lease was last renewed, or an empty string if the DCS is not Kubernetes."""
        return self._read_annotation("", "renewTime")

    def api_outage_risks(self) -> list[Finding]:
        """Return the settings that stop writes while the Kubernetes API is down. Another DCS does not need that API."""
        return list(detect_missing_failsafe(self.settings())) if self.renewal() else []

    def synchronous(self) -> str | None:
        """Return the names of the synchronous replicas, separated by commas."""
        recorded = self._read_annotation("-sync", "sync_standby")
        return recorded or ",".join(self._members_with_role("sync_standby", "quorum_standby"))

    def named_by(self, pod: Pod, within: float) -> tuple[Sequence[str] | None, str]:
        """Return the primaries that this pod's Patroni reports, and an error message if the request failed.

        Raise AccessDenied if the port does not seem to be Patroni's REST API.
        """
        response = self._get(pod, "/cluster", within)
        has_members = isinstance(response.body, dict) and "members" in response.body
        is_other_service = response.status < 500 and not has_members  # a 5xx may come from an unhealthy Patroni
        if response.status and is_other_service and not self._access.proven:
            observation = (
                f"GET /cluster on port {self._entry.port} of {pod.name} returned {response.status} and no members"
            )
            remedy = "Set `patroni.port` to the port of Patroni's REST API, which must allow GET without a login."
            raise access_denied(self._database.name, observation, remedy)
        members = response.body.get("members", []) if isinstance(response.body, dict) else []
        return [str(member["name"]) for member in members if member.get("role") in _PRIMARY_ROLES], response.error

    def stopped(self) -> Collection[str]:
        """Return the names of the members whose PostgreSQL server Patroni reports as not running."""
        members = self._get_json("/cluster").get("members", [])
        return [str(member["name"]) for member in members if member.get("state", "running") not in _RUNNING_STATES]

    def require_access(self, pods: Sequence[Pod], errors: Mapping[str, str]) -> None:
        """Raise AccessDenied if the pods' errors mean that holdfast is blocked from Patroni's REST API."""
        self._access.raise_if_blocked(pods, errors, running=len(pods) >= self._database.entry.min_pods)

    def settings(self) -> Mapping[str, Any]:
        """Return Patroni's dynamic configuration, or an empty mapping if it cannot be read."""
        recorded = json.loads(self._read_annotation("-config", "config") or "{}")
        settings: Mapping[str, Any] = recorded or self._get_json("/config")
        return settings

    def timing(self, settings: Mapping[str, Any], clients: ClientTimeouts) -> FailoverSettings:
        """Return the timeouts from which the expected failover times are computed."""
        return failover_settings(settings, clients)

    def history(self) -> list[list[Any]]:
        """Return the changes of primary, each as [old timeline, WAL position, reason, time, new primary]."""
        recorded = json.loads(self._read_annotation("-config", "history") or "[]")
        entries: list[list[Any]] = recorded or self._get_json("/history")
        return entries or []

    def handover(self, primary: Pod, candidate: str, *, awaited: bool) -> Fault:
        """Return a fault that requests a switchover to `candidate`. With `awaited`, it fails unless that happens."""
        fault_class = PatroniSwitchover if awaited else PatroniSwitchoverRequest

        def read_primary() -> str:
            return next(iter(self.named_by(primary, _REQUEST_TIMEOUT_S)[0] or ()), "")

        read_primary()  # this detects whether the API uses HTTP or HTTPS
        place, scheme = self._database.place(primary), self._scheme or "http"
        return fault_class(place, primary.name, candidate, self._entry.port, scheme=scheme, read_primary=read_primary)

    def drops_slot(self, name: str) -> bool:
        """Return whether Patroni drops this replication slot when its member leaves the DCS. Permanent slots stay."""
        members = {re.sub(r"[-.]", "_", pod.name) for pod in self._database.pods()}
        return name in members and name not in (self.settings().get("slots") or {})

    def _read_annotation(self, suffix: str, key: str) -> str:
        """Return an annotation of Patroni's Endpoints or ConfigMap `<scope><suffix>`, or "" if it is missing."""
        scope = self._entry.scope or self._database.entry.name
        names = {"endpoints": f"{scope}{suffix}", "configmaps": f"{scope}{suffix or '-leader'}"}
        first, second = self._dcs_kinds
        for kind, other_kind in ((first, second), (second, first)):
            with contextlib.suppress(NotFound):
                body = self._system.cluster.get(kind, names[kind], self._system.namespace)
                values = body["metadata"].get("annotations") or {}
                if key in values:
                    self._dcs_kinds = (kind, other_kind)
                    return str(values[key])
        return ""

    def _get_json(self, path: str) -> Any:
        """GET a path of the REST API from the first member that responds. Return its JSON, or an empty dict."""
        responses = (self._get(pod, path, _REQUEST_TIMEOUT_S) for pod in self._database.ready_pods())
        return next((response.body for response in responses if response.status == 200 and response.body), {})

    def _members_with_role(self, *roles: str) -> list[str]:
        """Return the members that have one of these roles according to the REST API.

        Return an empty list if the DCS is Kubernetes, because its annotations are used then.
        """
        if self._read_annotation("-config", "config"):
            return []
        return [
            str(member["name"])
            for member in self._get_json("/cluster").get("members", [])
            if member.get("role") in roles
        ]

    def _get(self, pod: Pod, path: str, within: float) -> HttpResponse:
        """Send a GET request to a pod's Patroni API, detecting the scheme on first use.

        HTTPS is tried first: Patroni logs an error for plain HTTP on an HTTPS port, but none the other way round.
        """
        for scheme in [self._scheme] if self._scheme else ("https", "http"):
            url = f"{scheme}://{with_port(pod.ip, self._entry.port)}{path}"
            result = self._system.observer.ask_http(url, within=within)
            if result.status:
                self._scheme = scheme
            if self._scheme or not _NO_TLS.search(result.error):
                break
        return HttpResponse(
            "GET", path, result.status or 0, result.text, result.headers or {}, result.duration, result.error or ""
        )
