"""What stands behind the Service through which clients reach a store's primary: its members, or a proxy."""

from __future__ import annotations

from dataclasses import dataclass, field

from holdfast.failover.access import access_denied, policies_of
from holdfast.kube import Json, policies
from holdfast.kube.endpoints import read_endpoints
from holdfast.scenario.platform.workloads import Workload

_OWN_ONLY = "Name only ways to its own primary in the profile (`writes_to`, `service`)."


@dataclass(frozen=True, slots=True)
class Behind:
    """The ready endpoints of a Service."""

    endpoints: Json  # the object
    addresses: list[str]
    proxied: bool  # whether only a query through it tells where it leads


@dataclass(slots=True)
class WayIn:
    """During one scenario."""

    store: Workload
    service: str
    word: str = ""  # as the profile says it, which may be with a port
    proven: bool = False  # a query has got through it
    _proxies: list[Json] = field(default_factory=list)  # the pods, as last seen

    def look(self) -> Behind:
        system = self.store.system
        body = read_endpoints(system.cluster, system.namespace, self.service)
        if body is None:  # an ExternalName, or the name of a pod
            return Behind({"metadata": {}}, [], proxied=True)
        found = [one for subset in body.get("subsets") or [] for one in subset.get("addresses") or []]
        addresses, members = [str(one["ip"]) for one in found], self.store.pods()
        if not found or any(pod.ip in addresses for pod in members):
            return Behind(body, addresses, proxied=False)
        # Endpoints may still name a member that has just gone.
        names = {one["targetRef"]["name"] for one in found if "targetRef" in one}
        strangers = names - {pod.name for pod in members}
        pods = system.cluster.list("pods", system.namespace) if strangers else []
        self._proxies = [pod for pod in pods if pod["metadata"]["name"] in strangers]
        return Behind(body, addresses, proxied=bool(self._proxies) or not names)

    def demand_no_neighbour(self) -> None:
        """AccessDenied: if the Service shares the connections for a member with a pod of something else."""
        system, members = self.store.system, {pod.name for pod in self.store.pods()}
        for subset in self.look().endpoints.get("subsets") or []:
            names = {one["targetRef"]["name"] for one in subset.get("addresses") or [] if "targetRef" in one}
            pods = system.cluster.list("pods", system.namespace) if names & members and names - members else []
            if others := sorted((names - members) & {pod["metadata"]["name"] for pod in pods}):
                seen = f"the Service {self.service} leads to a member, and also to {', '.join(others)}"
                raise access_denied(self.store.name, seen, _OWN_ONLY)

    def refuse_stranger(self) -> None:
        """For when a server has answered through it that is no member. AccessDenied: unless one has done so before."""
        if not self.proven:
            seen = f"{self.word or self.service} leads to a server that is none of its members"
            raise access_denied(self.store.name, seen, _OWN_ONLY, certain=False)

    def demand_access(self, behind: Behind, error: str) -> None:
        """AccessDenied: if a NetworkPolicy explains why no query has ever got through."""
        system = self.store.system
        ports = [one["port"] for subset in behind.endpoints.get("subsets") or [] for one in subset.get("ports") or []]
        for pod in () if self.proven else self._proxies:
            labels = pod["metadata"].get("labels") or {}
            if remedy := policies.shut_out(system.namespace, policies_of(system), labels, ports):
                seen = f"the proxy behind the Service {self.word or self.service} does not answer ({error})"
                raise access_denied(self.store.name, seen, remedy[0].upper() + remedy[1:], certain=False)
