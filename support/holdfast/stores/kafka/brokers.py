"""Queries Kafka's brokers through the observer, and distinguishes a broker that is down from denied access."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from functools import cached_property
from typing import Any

from holdfast.plugin.store import (
    Access,
    Explanation,
    Pod,
    Unknown,
    Workload,
    access_denied,
    password_of,
    require_hosts_in_cluster,
    tls_of,
)
from holdfast.stores.kafka.section import KafkaSection
from holdfast.stores.kafka.view import KafkaView, pod_for_advertised_host

BrokerResponse = Mapping[str, Any]
_QUERY_TIMEOUT_S = 3.0  # a healthy broker responds in milliseconds
_SLOW_QUERY_TIMEOUT_S = 10.0  # for requests that go through the controller, or read records
_LOOPBACK = re.compile(r"localhost|127\.[\d.]+|::1")
_LISTENER_REMEDY = (
    "If this listener requires TLS, set `tls: true` in the profile, or `tls.certificate` and `tls.key` for a client "
    "certificate. If it requires SASL, set `user`, `password` and `mechanism`."
)
_ACL_REMEDY = (
    "Grant the account Create, Delete, Write and Read on the topics with the prefix {prefix}holdfast-. "
    "If it is restricted to another prefix, set `prefix` in the profile."
)
_REMEDY_BY_ERROR = {
    "SASL_AUTHENTICATION_FAILED": "Correct `user`, `password` or `mechanism` in the profile.",
    "UNSUPPORTED_SASL_MECHANISM": "Set `mechanism` in the profile to one that the broker offers.",
    "ILLEGAL_SASL_STATE": "This listener does not use SASL. Remove `user` and `password`, or set another `port`.",
    "TOPIC_AUTHORIZATION_FAILED": _ACL_REMEDY,
    "TOPIC_DELETION_DISABLED": "Set `delete.topic.enable=true`, so that holdfast can delete its test topic afterwards.",
    "POLICY_VIOLATION": "Set a `prefix` that the cluster's topic creation policy accepts, or exempt holdfast's topics.",
}


class Brokers:
    """A client for the broker pods of one Kafka cluster."""

    def __init__(self, store: Workload, entry: KafkaSection) -> None:
        self._store = store
        self._entry = entry
        self._access = Access(store, entry.port, "port", _LISTENER_REMEDY)
        self._pod_names_by_id: dict[int, str] = {}  # kept, because metadata leaves out a fenced broker

    @cached_property
    def connection_settings(self) -> BrokerResponse:
        """The port, credentials and TLS settings with which queries and probes connect."""
        entry = self._entry
        password = password_of(self._store, entry.password) if entry.password else ""
        if entry.password.endswith("/client-passwords"):  # Bitnami lists one password per user; use the first user's
            password = password.partition(",")[0]
        login = {"user": entry.user, "password": password, "mechanism": entry.mechanism}
        return {"port": entry.port, "login": {**login, "tls": tls_of(self._store, entry.tls)}}

    def fetch_view(self, topics: Sequence[str] | None) -> KafkaView:
        """Fetch every broker's metadata for `topics`, or for all topics if that is None.

        Raise Unknown if the profile does not match the brokers.
        """
        pods = sorted((pod for pod in self._store.pods() if not pod.leaving), key=lambda pod: pod.name)
        responses = self.query_each(pods, "look", topics=topics)
        errors = {name: str(response["trouble"]) for name, response in responses.items() if "trouble" in response}
        metadata = {name: response for name, response in responses.items() if name not in errors}
        self._map_brokers_to_pods(pods, metadata)
        unlisted = [pod.name for pod in pods if pod.name not in self._pod_names_by_id.values()]
        replicas: set[int] = set()
        for response in metadata.values():
            for partitions in response["topics"].values():
                for partition in partitions:
                    replicas.update(partition["replicas"])
        not_listening = [
            pod.name for pod in pods if pod.ready and pod.name in unlisted and "refused" in errors.get(pod.name, "")
        ]
        # If every replica's broker is accounted for, such a pod is not a broker that is down.
        if not_listening and replicas and replicas <= self._pod_names_by_id.keys():
            raise Unknown(
                Explanation(
                    f"{not_listening[0]} is ready, but is not a broker: nothing listens on its port {self._entry.port}",
                    remedies=["If it is a dedicated controller, move its workload to `controllers` in the profile."],
                )
            )
        down = [name for name in errors if metadata and name in unlisted]  # the other brokers do not list them either
        self._access.raise_if_blocked(pods, errors, down=down)
        errors_by_pod = {name: f"{name} does not respond: {error}" for name, error in errors.items()}
        return KafkaView(pods, metadata, errors_by_pod, dict(self._pod_names_by_id))

    def _map_brokers_to_pods(self, pods: Sequence[Pod], metadata: Mapping[str, BrokerResponse]) -> None:
        """Map broker ids to pods. On the first poll, raise Unknown if all pods are ready and a broker matches none."""
        advertised: set[tuple[int, str]] = set()
        for response in metadata.values():
            advertised.update((node, host) for node, host, _ in response["brokers"])
        is_single = len(advertised) == len(pods) == self._entry.min_pods == 1  # a single broker may advertise any name
        all_ready = len(pods) >= self._entry.min_pods and all(pod.ready for pod in pods)
        names: dict[int, str] = {}
        for node, host in sorted(advertised):
            pod = pods[0] if is_single else pod_for_advertised_host(host, pods)
            if pod:
                names[node] = pod.name
            elif all_ready and not self._pod_names_by_id:
                headline = f"broker {node} advertises {host}, which matches none of the pods in the profile"
                remedy = (
                    "List the workloads of all brokers in the profile, and set `port` to a listener that advertises "
                    "the pods' names or IP addresses."
                )
                raise Unknown(Explanation(headline, remedies=[remedy]))
        self._pod_names_by_id |= names

    def bootstrap_settings(self) -> BrokerResponse:
        """Return a probe's bootstrap addresses (`brokers`), and the DNS `suffixes` that short host names need.

        Raise Unknown if no address would still work after the pods are replaced.
        """
        view = self.fetch_view([])
        brokers = list(view.brokers.values())
        pod_names = {pod.name for pod in view.pods}
        pod_ips = {pod.ip for pod in view.pods}
        if not self._entry.services and any(host in pod_ips for host, _ in brokers):
            raise Unknown(
                Explanation(
                    "the brokers advertise their pod IPs, so a client could not find them after the pods are replaced",
                    remedies=["Set `service` in the profile to the bootstrap Service that applications use."],
                )
            )
        suffixes: dict[str, str] = {}
        for host, port in brokers:
            labels = host.split(".")
            # <Service> and <pod>.<Service> resolve only in their own namespace.
            if ":" not in host and (len(labels) == 1 or (len(labels) == 2 and labels[0] in pod_names)):
                resolvable = self._store.host_of(host)
                suffixes[host] = resolvable.removeprefix(host) if resolvable.startswith(f"{host}.") else ""
            if self._entry.password:
                require_hosts_in_cluster(self._store, self._entry.tls, [host + suffixes.get(host, "")])
            if len(view.pods) == 1 and not pod_for_advertised_host(host, view.pods):
                self._require_reachable(host, suffixes.get(host, ""), port)
        if self._entry.services:
            name, ports = next(iter(self._entry.services.items()))
            brokers.append((self._store.host_of(name), self._entry.port if self._entry.port in ports else min(ports)))
        return {"brokers": brokers, "suffixes": suffixes}

    def _require_reachable(self, host: str, suffix: str, port: int) -> None:
        """Raise Unknown unless the observer can reach a broker at its advertised address."""
        error = "it is a loopback address"
        if not _LOOPBACK.fullmatch(host):
            request = {**self.connection_settings, "port": port, "hosts": [host + suffix], "topics": []}
            response = self._store.system.observer.ask_store("kafka", "look", request, within=_SLOW_QUERY_TIMEOUT_S)
            error = response["error"] or response["each"][0].get("trouble")
        if error:
            raise Unknown(
                Explanation(
                    f"the broker advertises {host}:{port}, but is not reachable there: {error}",
                    remedies=["Set `port` to a listener that advertises the name of the broker's pod or Service."],
                )
            )

    def query_each(
        self, pods: Sequence[Pod], query: str, within: float = 0.0, **arguments: Any
    ) -> dict[str, BrokerResponse]:
        """Run a query on all these pods, and return the responses by pod name.

        The response of a pod that failed has the error under "trouble". Raise AccessDenied if a broker rejects the
        account. `within` overrides the default timeout, in seconds.
        """
        pods_with_ip = [pod for pod in pods if pod.ip]
        within = within or _QUERY_TIMEOUT_S
        hosts = [pod.ip for pod in pods_with_ip]
        request = {**self.connection_settings, **arguments, "hosts": hosts, "milliseconds": int(within * 800)}
        result = self._store.system.observer.ask_store("kafka", query, request, within=within)
        if result["error"]:
            raise Unknown(f"the brokers could not be queried: {result['error']}")
        responses = dict(zip((pod.name for pod in pods_with_ip), result["each"], strict=True))
        for name, response in responses.items():
            if remedy := _REMEDY_BY_ERROR.get(response.get("refusal", "")):
                observation = f"{name} responded with {response['trouble']}"
                raise access_denied(self._store.name, observation, remedy.format(prefix=self._entry.prefix))
        return {pod.name: responses.get(pod.name, {"trouble": "it has no IP address"}) for pod in pods}

    def query_any(self, pods: Sequence[Pod], query: str, **arguments: Any) -> BrokerResponse:
        """Try a query on each pod in turn, and return the first successful response. Raise Unknown if all fail."""
        errors = []
        for pod in pods:
            response = self.query_each([pod], query, _SLOW_QUERY_TIMEOUT_S, **arguments)[pod.name]
            if "trouble" not in response:
                return response
            errors.append(f"{pod.name}: {response['trouble']}")
        details = "; ".join(errors) or "no broker is ready"
        raise Unknown(f"the Kafka query `{query}` failed: {details}")
