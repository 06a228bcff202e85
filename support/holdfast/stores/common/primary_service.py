"""Finds out what is behind the Service through which clients reach a store's primary: its members, or a proxy."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field

from holdfast.kube import Json, policies
from holdfast.kube.endpoints import read_endpoints
from holdfast.scenario.platform.workloads import Workload
from holdfast.stores.common.access import access_denied, list_network_policies

_FOREIGN_SERVER_REMEDY = "In the profile, `writes_to` and `service` must name only endpoints of this store's primary."


@dataclass(frozen=True, slots=True)
class ServiceBackends:
    """The ready endpoints of a Service."""

    endpoints: Json  # the Endpoints object
    addresses: list[str]
    proxied: bool  # only a query through the Service can show which member it leads to

    @property
    def unready_addresses(self) -> list[str]:
        """The IP addresses of the selected pods that are not ready."""
        return [str(address["ip"]) for address in _from_all_subsets(self.endpoints, "notReadyAddresses")]


@dataclass(slots=True)
class PrimaryService:
    """A Service that should lead to a store's primary, with what one scenario has learnt about it."""

    store: Workload
    service: str
    profile_value: str = ""  # the Service as the profile writes it, possibly with a port
    has_responded: bool = False  # a query through it has succeeded
    _proxies: list[Json] = field(default_factory=list)  # the proxy pods at the last poll

    def read_backends(self) -> ServiceBackends:
        """Read the Service's endpoints, and decide whether they are members or proxies."""
        system = self.store.system
        if not system.platform.is_kubernetes:  # a service's name resolves to all its running containers
            ips = [pod.ip for pod in self.store.pods() if pod.ip and self.service in pod.other_hosts]
            return ServiceBackends({"metadata": {}}, ips, proxied=self.service not in self.store.entry.names)
        endpoints = read_endpoints(system.cluster, system.namespace, self.service)
        if endpoints is None:  # an ExternalName, or the name of a pod
            return ServiceBackends({"metadata": {}}, [], proxied=True)
        addresses = _from_all_subsets(endpoints, "addresses")
        ips = [str(address["ip"]) for address in addresses]
        members = self.store.pods()
        if not ips or any(pod.ip in ips for pod in members):
            return ServiceBackends(endpoints, ips, proxied=False)
        pod_names = _pod_names(addresses)
        self._proxies = self._existing_pods(pod_names - {pod.name for pod in members})
        return ServiceBackends(endpoints, ips, proxied=bool(self._proxies) or not pod_names)

    def require_no_foreign_pods(self) -> None:
        """Raise AccessDenied if the Service balances connections between a member and a pod of something else."""
        members = {pod.name for pod in self.store.pods()}
        for subset in self.read_backends().endpoints.get("subsets") or []:
            pod_names = _pod_names(subset.get("addresses") or [])
            if pod_names.isdisjoint(members):
                continue
            foreign = sorted(pod["metadata"]["name"] for pod in self._existing_pods(pod_names - members))
            if foreign:
                observation = (
                    f"the Service {self.service} routes to a member of the store, but also to {', '.join(foreign)}"
                )
                raise access_denied(self.store.name, observation, _FOREIGN_SERVER_REMEDY)

    def reject_foreign_server(self) -> None:
        """Raise AccessDenied because the Service led to a server that does not belong to the store.

        Do nothing if an earlier query through the Service succeeded, which shows that the profile is right.
        """
        if not self.has_responded:
            observation = f"{self.profile_value or self.service} routes to a server that is not a member of the store"
            raise access_denied(self.store.name, observation, _FOREIGN_SERVER_REMEDY, certain=False)

    def require_proxy_access(self, backends: ServiceBackends, error: str) -> None:
        """Raise AccessDenied if a NetworkPolicy explains why no query has ever got through the proxy."""
        if self.has_responded:
            return
        system = self.store.system
        ports = [port["port"] for port in _from_all_subsets(backends.endpoints, "ports")]
        for proxy in self._proxies:
            labels = proxy["metadata"].get("labels") or {}
            remedy = policies.why_observer_blocked(system.namespace, list_network_policies(system), labels, ports)
            if remedy:
                observation = (
                    f"the proxy behind the Service {self.profile_value or self.service} does not respond ({error})"
                )
                raise access_denied(self.store.name, observation, remedy[0].upper() + remedy[1:], certain=False)

    def _existing_pods(self, names: set[str]) -> list[Json]:
        """Return those of the named pods that exist. Endpoints may still name a member that has just gone."""
        if not names:
            return []
        system = self.store.system
        return [pod for pod in system.cluster.list("pods", system.namespace) if pod["metadata"]["name"] in names]


def _from_all_subsets(endpoints: Json, key: str) -> list[Json]:
    """Return the "addresses" or the "ports" of all subsets of an Endpoints object."""
    items: list[Json] = []
    for subset in endpoints.get("subsets") or []:
        items.extend(subset.get(key) or [])
    return items


def _pod_names(addresses: Iterable[Json]) -> set[str]:
    """Return the names of the pods behind these addresses of an Endpoints object."""
    return {address["targetRef"]["name"] for address in addresses if "targetRef" in address}
