"""Asks Kafka's brokers through the observer, and tells one that is down from one that keeps holdfast out."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from functools import cached_property
from typing import Any

from holdfast.plugin.store import Access, Explanation, Pod, Unknown, Workload, access_denied, password_of, tls_of
from holdfast.stores.kafka.section import KafkaSection
from holdfast.stores.kafka.view import View, pod_behind

Answer = Mapping[str, Any]
_ASK_S = 3.0  # a healthy broker answers in milliseconds
_SLOW_S = 10.0  # for what goes through the controller, or reads records
_LOOPBACK = re.compile(r"localhost|127\.[\d.]+|::1")
_LISTENER = (
    "Say whether this listener wants TLS or SASL: `tls: true`, with `certificate` and `key` if it wants a client's; "
    "`user`, `password` and `mechanism`."
)
_ACLS = (
    "Allow the account Create, Delete, Write and Read on the topics with the prefix {prefix}holdfast-. "
    "Where it may use only another prefix, name that (key `prefix`)."
)
_REMEDIES = {
    "SASL_AUTHENTICATION_FAILED": "Correct `user`, `password` or `mechanism` in the profile.",
    "UNSUPPORTED_SASL_MECHANISM": "Name a mechanism that it offers (key `mechanism`).",
    "ILLEGAL_SASL_STATE": "This listener has no SASL: leave out `user` and `password`, or name another `port`.",
    "TOPIC_AUTHORIZATION_FAILED": _ACLS,
    "TOPIC_DELETION_DISABLED": "holdfast makes no topic that it could not remove. Set `delete.topic.enable=true`.",
    "POLICY_VIOLATION": "Name a `prefix` that the cluster's policy for new topics accepts, or have it exempted.",
}


class Brokers:
    """The pods of one entry."""

    def __init__(self, store: Workload, entry: KafkaSection) -> None:
        self._store, self._entry = store, entry
        self._access = Access(store, entry.port, "port", _LISTENER)
        self._names: dict[int, str] = {}  # kept, because metadata leaves out a fenced broker

    @cached_property
    def way(self) -> Answer:
        """How a question or a probe gets in."""
        entry = self._entry
        password = password_of(self._store, entry.password) if entry.password else ""
        if entry.password.endswith("/client-passwords"):  # Bitnami's list, whose first is that of its first user
            password = password.partition(",")[0]
        login = {"user": entry.user, "password": password, "mechanism": entry.mechanism}
        return {"port": entry.port, "login": {**login, "tls": tls_of(self._store, entry.tls)}}

    def look(self, topics: Sequence[str] | None) -> View:
        """Query every pod for these topics, or for all. Raise Unknown if the profile does not fit the brokers."""
        pods = sorted((pod for pod in self._store.pods() if not pod.leaving), key=lambda pod: pod.name)
        answers = self.ask_each(pods, "look", topics=topics)
        errors = {name: str(answer["trouble"]) for name, answer in answers.items() if "trouble" in answer}
        metadata = {name: answer for name, answer in answers.items() if name not in errors}
        self._learn_names(pods, metadata)
        unlisted = [pod.name for pod in pods if pod.name not in self._names.values()]
        replicas: set[int] = set()
        for answer in metadata.values():
            for partitions in answer["topics"].values():
                for partition in partitions:
                    replicas.update(partition["replicas"])
        idle = [
            pod.name for pod in pods if pod.ready and pod.name in unlisted and "refused" in errors.get(pod.name, "")
        ]
        if idle and replicas and replicas <= self._names.keys():  # every broker is accounted for, so none is down
            raise Unknown(
                Explanation(
                    f"{idle[0]} is ready, but it is no broker: nothing listens on its port {self._entry.port}",
                    remedies=["Name the workload of controllers that are no brokers under `controllers`."],
                )
            )
        down = [name for name in errors if metadata and name in unlisted]  # their peers miss them, too
        self._access.judge(pods, errors, down=down)
        silent = {name: f"{name} does not answer: {error}" for name, error in errors.items()}
        return View(pods, metadata, silent, dict(self._names))

    def _learn_names(self, pods: Sequence[Pod], metadata: Mapping[str, Answer]) -> None:
        """Map broker ids to pods. On the first poll, raise Unknown if all pods are ready and a broker matches none."""
        advertised: set[tuple[int, str]] = set()
        for answer in metadata.values():
            advertised.update((node, host) for node, host, _ in answer["brokers"])
        is_single = len(advertised) == len(pods) == self._entry.least == 1  # a single broker may advertise any name
        all_ready = len(pods) >= self._entry.least and all(pod.ready for pod in pods)
        names: dict[int, str] = {}
        for node, host in sorted(advertised):
            pod = pods[0] if is_single else pod_behind(host, pods)
            if pod:
                names[node] = pod.name
            elif all_ready and not self._names:
                headline = f"broker {node} advertises {host}, which is none of the entry's pods"
                remedy = (
                    "Name the workloads of all brokers, and as `port` that of a listener that advertises "
                    "the pods' names or addresses."
                )
                raise Unknown(Explanation(headline, remedies=[remedy]))
        self._names |= names

    def addresses(self) -> Answer:
        """Return a probe's bootstrap addresses. Raise Unknown if none of them would outlast a pod."""
        view = self.look([])
        namespace = self._store.system.namespace
        brokers = list(view.brokers.values())
        pod_names = {pod.name for pod in view.pods}
        pod_ips = {pod.ip for pod in view.pods}
        if not self._entry.services and any(host in pod_ips for host, _ in brokers):
            raise Unknown(
                Explanation(
                    "the brokers advertise the addresses of their pods, so a client could not find new pods",
                    remedies=["Name the Service by which applications find the brokers (key `service`)."],
                )
            )
        suffixes: dict[str, str] = {}
        for host, port in brokers:
            labels = host.split(".")
            # <Service> and <pod>.<Service> resolve only in their own namespace.
            if ":" not in host and (len(labels) == 1 or (len(labels) == 2 and labels[0] in pod_names)):
                suffixes[host] = f".{namespace}"
            if len(view.pods) == 1 and not pod_behind(host, view.pods):
                self._demand_reached(host, suffixes.get(host, ""), port)
        for name, ports in list(self._entry.services.items())[:1]:
            brokers.append((f"{name}.{namespace}", self._entry.port if self._entry.port in ports else min(ports)))
        return {"brokers": brokers, "suffixes": suffixes}

    def _demand_reached(self, host: str, suffix: str, port: int) -> None:
        """Raise Unknown unless a single broker is reachable by the name that it advertises in place of its pod's."""
        trouble = "it is each client's own address"
        if not _LOOPBACK.fullmatch(host):
            request = {**self.way, "port": port, "hosts": [host + suffix], "topics": []}
            response = self._store.system.observer.ask_store("kafka", "look", request, within=_SLOW_S)
            trouble = response["error"] or response["each"][0].get("trouble")
        if trouble:
            raise Unknown(
                Explanation(
                    f"the broker advertises {host}:{port}, at which it is not reached: {trouble}",
                    remedies=["Name as `port` that of a listener that advertises its pod's or its Service's name."],
                )
            )

    def ask_each(self, pods: Sequence[Pod], query: str, within: float = 0.0, **question: Any) -> dict[str, Answer]:
        """By name of the pod: its answer, or its `trouble`. Raises AccessDenied."""
        there, within = [pod for pod in pods if pod.ip], within or _ASK_S
        arguments = {**self.way, **question, "hosts": [pod.ip for pod in there], "milliseconds": int(within * 800)}
        came = self._store.system.observer.ask_store("kafka", query, arguments, within=within)
        if came["error"]:
            raise Unknown(f"the brokers could not be asked: {came['error']}")
        answers = dict(zip((pod.name for pod in there), came["each"], strict=True))
        for name, one in answers.items():
            if remedy := _REMEDIES.get(one.get("refusal", "")):
                seen = f"{name} answers {one['trouble']}"
                raise access_denied(self._store.name, seen, remedy.format(prefix=self._entry.prefix))
        return {pod.name: answers.get(pod.name, {"trouble": "it has no address"}) for pod in pods}

    def ask(self, pods: Sequence[Pod], query: str, **question: Any) -> Answer:
        """The answer of the first of these that gives one. Raises Unknown when none does."""
        troubles = []
        for pod in pods:
            if "trouble" not in (answer := self.ask_each([pod], query, _SLOW_S, **question)[pod.name]):
                return answer
            troubles.append(f"{pod.name}: {answer['trouble']}")
        raise Unknown(f"no broker answers the question `{query}`: {'; '.join(troubles) or 'none is ready'}")
