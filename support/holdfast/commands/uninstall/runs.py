"""Whose runs and faults are in the cluster."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from holdfast.faults import intents, lease
from holdfast.faults.intents import Intent
from holdfast.kube import Cluster, Json
from holdfast.kube.errors import Forbidden
from holdfast.observer import presence
from holdfast.observer.install import NAMESPACE
from holdfast.observer.instances import users_of

_IN_TARGET = re.compile(r"(?:^|\s)([a-z0-9-]+)/|^([a-z0-9-]+) \(")  # namespace/pod, or the namespace under load


@dataclass(frozen=True, slots=True)
class Runs:
    """The runs that have left a trace, seen from the profiles of the namespaces `homes`."""

    homes: frozenset[str]
    places: Mapping[str, Collection[str]]  # run -> its profiles' namespaces; a run of an earlier release tells none
    alive: frozenset[str]
    leased: frozenset[str]
    faults: Sequence[Intent]

    @classmethod
    def of(cls, cluster: Cluster, homes: Collection[str]) -> Runs:
        """Raises ApiError."""
        places: dict[str, set[str]] = {}
        entries, faults = presence.entries(cluster), []
        with contextlib.suppress(Forbidden):  # such an account may remove nothing that a revert needs
            faults = intents.read_all(cluster)
        found = cluster.list("leases", NAMESPACE, f"{lease.LABEL}=true")
        leases = {one["metadata"]["name"].removeprefix("run-"): one for one in found}
        for entry in entries:
            places.setdefault(entry.run, set()).update(entry.namespaces)
        for run, body in leases.items():
            places.setdefault(run, set()).update(users_of(body))
        silent = {run for run in {*leases, *(one.run for one in faults)} if not places.get(run)}
        for fault in (one for one in faults if one.run in silent):
            places.setdefault(fault.run, set()).update(_namespaces_of(fault))
        alive = {one.run for one in entries if one.alive} | {run for run in leases if _is_renewed(cluster, leases[run])}
        return cls(frozenset(homes), places, frozenset(alive), frozenset(leases), faults)

    @property
    def own(self) -> set[str]:
        return {run for run, some in self.places.items() if not self.homes.isdisjoint(some)}

    @property
    def nameless(self) -> list[str]:
        """Live runs that may be anybody's."""
        return sorted(run for run in self.alive if not self.places[run])

    @property
    def own_faults(self) -> list[Intent]:
        return [fault for fault in self.faults if self._is_own(fault)]

    @property
    def of_others(self) -> str:
        """Why shared objects are needed just now; empty if they are not."""
        if running := sorted(self.alive - self.own):
            return f"the run {running[0]} is at work"
        if open_ones := [fault for fault in self.faults if not self._is_own(fault)]:
            return f"a fault of the run {open_ones[0].run} is open"
        return ""

    def settled(self, runs: set[str]) -> set[str]:
        """Those of these runs that have no fault open for another profile, which they also served."""
        return runs - {fault.run for fault in self.faults if not self._is_own(fault)}

    def _is_own(self, fault: Intent) -> bool:
        """Also one that names no namespace, or one that a system has made itself, if the run is ours."""
        hit, of_run = _namespaces_of(fault), {*self.places.get(fault.run, ())}
        return bool(hit & self.homes) or (fault.run in self.own and (not hit or of_run <= self.homes))


def _namespaces_of(fault: Intent) -> set[str]:
    named = {getattr(remedy, "namespace", "") for remedy in fault.remedies} | {fault.name.partition(".")[2]}
    return (named - {"", NAMESPACE}) or {one or other for one, other in _IN_TARGET.findall(fault.target)}


def _is_renewed(cluster: Cluster, body: Json) -> bool:
    """A run writes the API server's time into its Lease."""
    renewed = body.get("spec", {}).get("renewTime") or body["metadata"]["creationTimestamp"]
    return (cluster.now() - datetime.fromisoformat(renewed)).total_seconds() < lease.DURATION_S
