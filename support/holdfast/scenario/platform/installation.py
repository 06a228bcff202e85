"""One platform under test as one scenario uses it: its namespace, its profile, and clients for it."""

from __future__ import annotations

import base64
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any, ClassVar, TypeVar, cast
from urllib.parse import urlsplit

from holdfast.base.hosts import bracketed, with_port
from holdfast.base.waiting import Deadline, Unknown
from holdfast.clients.http import Answer, Call, IngressClient, numbered
from holdfast.clients.sql import SqlClient
from holdfast.kube import NotFound
from holdfast.observer.load import LoadPlan
from holdfast.observer.observer import HttpAnswer, Observer
from holdfast.profiles import model
from holdfast.profiles.stores import CACHE, DATABASE
from holdfast.profiles.subject import about
from holdfast.report.redaction import REDACTOR
from holdfast.scenario.cleanup.left_data import LeftData
from holdfast.scenario.judging.refusals import OF_THE_PLATFORM, Reason
from holdfast.scenario.platform.entrances import ingresses_by_node as ingresses_by_node
from holdfast.scenario.platform.entrances import is_ingress_pod as is_ingress_pod
from holdfast.scenario.platform.services import Addresses
from holdfast.scenario.platform.store_workload import StoreWorkload, component_of
from holdfast.scenario.platform.workloads import Parts, Pod, Workload
from holdfast.scenario.suite import Component, ScenarioScope
from holdfast.scenario.traffic import Traffic

ANSWER_S = 5.0  # seconds for one response of a pod, as long as any promise about it


CleanUp = Callable[[str, Callable[[], None]], None]
Kind = TypeVar("Kind", bound=Component)


@dataclass(frozen=True, slots=True)
class Clients:
    """Settings of a system's own clients that enter the limits of a takeover, in seconds."""

    deadline: float = 10.0  # longest time that one request may spend on the database
    pool_wait: float = 2.0  # longest wait for a connection
    start_delay: float = 0.0  # that a new pod takes beyond the usual


@dataclass(frozen=True, slots=True)
class Versions:
    """The deployed version beside what each pod reports, or what is wrong with its response."""

    delivered: str
    told: Mapping[str, str]


class EndToEndHealth:
    """End-to-end health: what clients get although every pod is Ready, as far as the system can check it."""

    name = "service for customers"

    def __init__(self, system: Installation) -> None:
        self._system = system

    def problems(self, deadline: Deadline) -> list[str]:
        del deadline  # each request has its own timeout
        return self._system.unserved()

    def unsettled(self, deadline: Deadline) -> list[str]:
        """The traffic itself reports requests that fail before a fault."""
        del deadline
        return []


class Installation:
    """The platform of one profile. What a scenario opens there is removed through `clean_up`."""

    reasons: ClassVar[Mapping[str, Reason]] = OF_THE_PLATFORM  # why something is refused, by the words of the features

    # The env variable with the application's version, the page that reports it, and its readiness page.
    version_setting: ClassVar[str] = "APP_VERSION"
    version_page: ClassVar[str] = "/health/"
    ready_page: ClassVar[str] = "/health/ready/"
    # The id of the promise that everything recovers after each fault, in every scenario; empty: it has none.
    always: ClassVar[str] = ""
    # Seconds for which it must be healthy before the next scenario: one good poll may fall between two bad ones.
    calm_s: ClassVar[float] = 5.0

    def __init__(self, world: ScenarioScope) -> None:
        suite = world.suite
        self.cluster, self.profile, self.run = suite.cluster, about(suite.profile, world.subject), suite.run
        self.namespace, self.subject = suite.profile.cluster.namespace, world.subject
        self._suite, self._observer = suite, suite.observer
        self.clean_up: CleanUp = world.register
        self.left_data = LeftData(world)
        self.stores_meant: dict[str, str] = {}  # noun -> the store that a step has called so
        self._opened: list[IngressClient] = []
        # Registered first, so that it runs last: other clean-ups may still need the client.
        world.register("close the connection to the Ingress", self._close)

    def pace(self, usual: float) -> float:
        """The request rate of this run, given the usual one."""
        return self.capped(self._suite.settings.pace(usual))

    def capped(self, rate: float) -> float:
        """This many attempts per second, or as many as the profile allows."""
        return min(rate, self.profile.most_per_second)

    # Hooks for a system; without one the components rely on what they see themselves.

    @property
    def reader(self) -> model.Account | None:
        """An account that reads what the system has stored, too; None: the profile's own."""
        return None

    @property
    def effects(self) -> Mapping[str, str]:
        """<secret>/<key> -> what customers notice when it is not there."""
        return {}

    @property
    def secret_lengths(self) -> Mapping[str, int]:
        """<secret>/<key> -> characters that it needs, where a short one could be guessed."""
        return {}

    @property
    def names_instances(self) -> bool:
        """Whether a response names the pod that served it."""
        return False

    @property
    def is_website(self) -> bool:
        """Whether releases and maintenance are those of the workloads that serve its website."""
        return self.subject in self.profile.web

    def owns(self, name: str) -> bool:
        """Whether an object of its namespace belongs to it: others may live beside a single entry of a profile."""
        entries = self.profile.entries.values()
        return not self.subject or any(name in (*one.names, *one.services) for one in entries)

    def clients(self) -> Clients:
        """How patient the clients of the stores are; those of the suite itself do not wait."""
        return Clients() if self.profile.web else Clients(deadline=0.0, pool_wait=0.0)

    def versions(self) -> Versions | None:
        """The deployed version, and what each pod reports; None when the system has no such page."""
        return None

    def reason(self, text: str) -> Reason:
        """How this system refuses something for a reason. Raises Unknown when it never does."""
        if text not in self.reasons:
            raise Unknown(f"{self.profile.title} refuses nothing because {text}")
        return self.reasons[text]

    def customers(self, doing: str) -> Traffic:
        """Starts continuous open-loop traffic of this kind. Raises Unknown when the system has none."""
        raise Unknown(f"no traffic is defined in which customers of {self.profile.title} are {doing}")

    def crowd(self, number: int) -> LoadPlan:
        """The load plan for a ramp up to `number` clients. Raises Unknown when the system has none."""
        raise Unknown(f"no load is defined for {number} customers of {self.profile.title}")

    def unserved(self) -> list[str]:
        """What is wrong with the responses to clients although every pod is Ready."""
        return []

    def lead_through_proxy(self, world: Any, service: str) -> None:
        """Calls to a service go through the fault proxy until the scenario ends. In most systems they always do."""

    def refused_write(self) -> str:
        """The error that a client gets for a new write; empty when it is confirmed."""
        return ""

    def damage(self) -> Sequence[str]:
        """Corruption in the stored data; empty when there is none, or it cannot be checked."""
        return ()

    def latest_work(self) -> str:
        """A mark that grows with the work that is done by the clock; empty when there is no such work."""
        return ""

    def is_idle(self, name: str, pod: Pod, since: str) -> str:
        """Why a pod does not do its work yet, empty when it does. `since`: the mark when it was made."""
        del since
        return self.exchanges[name](pod.ip, ANSWER_S)

    @property
    def observer(self) -> Observer:
        """The observer inside the cluster, installed when it is first needed."""
        return self._observer()

    @cached_property
    def parts(self) -> Parts:
        """Reads the profile's workloads and their pods."""
        return Parts(self.cluster, self.profile)

    @cached_property
    def way(self) -> IngressClient:
        entrance = self.profile.site
        way = IngressClient(entrance.scheme, self.entrance_addresses[0], entrance.host, self.run)
        self._opened.append(way)
        return way

    @cached_property
    def entrances(self) -> Mapping[str, str]:
        """Node -> address, of each ready ingress controller pod. Raises Unknown when there is none."""
        given = self.profile.site.address
        return {given: bracketed(given)} if given else ingresses_by_node(self.cluster, self.profile.site.entrance)

    @property
    def entrance_addresses(self) -> list[str]:
        """The ingress addresses, the control plane node's first: no node fault ever hits that one."""
        return list(self.entrances.values())

    @cached_property
    def components(self) -> Sequence[Component]:
        """Everything that must be healthy: each entry of the profile, and the end-to-end check."""
        names = [*self.profile.entries, *self.profile.outside]
        return [*(component_of(self.profile, name)(self, name) for name in names), EndToEndHealth(self)]

    @property
    def workloads(self) -> Sequence[Workload]:
        return [one for one in self.components if isinstance(one, Workload)]

    def the(self, kind: type[Kind], name: str = "") -> Kind:
        """The component of this kind and name, or the only one. Raises Unknown with the names of those that exist."""
        there = {one.name: one for one in self.components if isinstance(one, kind)}
        if name in there or (not name and len(there) == 1):
            return there[name or next(iter(there))]
        if name in self.profile.nouns and self.profile.section(name) and isinstance(store := self.store(name), kind):
            return store  # features may call the only one by its noun
        if not there:
            raise Unknown(f"the profile names no {kind.__name__}")
        names = ", ".join(there)
        asked = f'no {kind.__name__} "{name}"' if name else f"several {kind.__name__}, and none was asked for by name"
        raise Unknown(f"the profile has {asked}; it has {names}")

    def store(self, noun: str) -> StoreWorkload:
        """The store of this noun: the only one, or that the website uses, or of that name. Else raises Unknown."""
        names = [name for name, entry in self.profile.stores.items() if entry.noun == noun]
        if not names:
            raise Unknown(f"the profile names no {noun}")
        used = [name for name in names if self.profile.web and name in self.profile.site.uses]
        names = [self.stores_meant[noun]] if noun in self.stores_meant else used if len(used) == 1 else names
        if len(names) > 1 and noun not in names:
            raise Unknown(f'the profile has several of them and none is called "{noun}": {", ".join(names)}')
        return cast(StoreWorkload, self.the(Workload, noun if noun in names else names[0]))

    @property
    def database(self) -> StoreWorkload:
        return self.store(DATABASE)

    @property
    def cache(self) -> StoreWorkload:
        return self.store(CACHE)

    @property
    def serving(self) -> Sequence[str]:
        """The names of the workloads that serve the website, from the Ingress inwards. Raises Unknown without any."""
        if not self.profile.web or not self.profile.site.workloads:
            raise Unknown("the profile names no workload that serves a website (key `workloads` of the section `web`)")
        return self.profile.site.workloads

    @property
    def application(self) -> str:
        """The name of the workload that serves the website last."""
        return self.serving[-1]

    @property
    def sql(self) -> SqlClient:
        """Reads any member of the database. Raises Unknown when that speaks no SQL."""
        return self.database.sql

    @property
    def direct_sql(self) -> SqlClient:
        """Writes to the suite's own table there, and to nothing else."""
        return self.database.own_sql

    @cached_property
    def addresses(self) -> Addresses:
        return Addresses(self.cluster, self.profile, self.parts)

    @cached_property
    def exchanges(self) -> Mapping[str, Callable[[str, float], str]]:
        """For each entry, a ping of one pod in its own protocol, which returns the error if any."""
        return {one.name: one.silence for one in self.workloads}

    def instance(self, pod: Pod, part: str = "") -> PodClient:
        """A client for one pod, of the application unless another workload is named, bypassing Ingress and proxies."""
        port = self.profile.entry(part or self.application).port
        return PodClient(self.observer, pod, port, self.profile.site.host, self.run)

    def service(self, part: str) -> InClusterClient:
        """A client for a workload's Service. ValueError when it has none."""
        services = self.profile.entry(part).services
        if not services:
            raise ValueError(f"the profile names no Service in front of the {part}")
        name, ports = next(iter(services.items()))
        return InClusterClient(self.observer, f"http://{name}.{self.namespace}:{min(ports)}", name, self.run)

    @cached_property
    def website(self) -> InClusterClient:
        """An in-cluster client for the website: through its Service if that is its address, else the Ingress."""
        site = self.profile.site
        if site.host.partition(":")[0] in self.profile.entry(self.application).services:
            return self.service(self.application)
        return InClusterClient(self.observer, f"{site.scheme}://{self.entrance_addresses[0]}", site.host, self.run)

    def secret(self, place: str) -> str:
        """The credential at "<secret>/<key>", never shown anywhere. Raises Unknown when it is not there."""
        if not place:
            return ""
        name, _, key = place.partition("/")
        try:
            data = self.cluster.get("secrets", name, self.namespace).get("data", {})
        except NotFound:
            data = {}
        if key not in data:
            has = f"has the keys {', '.join(sorted(data))}" if data else "is missing or empty"
            raise Unknown(
                f"the credential {place} is not there\n"
                f"Remedy:    The Secret {name} in {self.namespace} {has}. Correct <secret>/<key> in the profile."
            )
        value = base64.b64decode(data[key]).decode()
        REDACTOR.register(value)
        return value

    def configured(self, place: str) -> str:
        """One setting, from "<config map>/<key>". Raises Unknown when it is not there."""
        name, _, key = place.partition("/")
        data = self.cluster.get("configmaps", name, self.namespace).get("data", {})
        if key not in data:
            raise Unknown(f"the setting {place} is not there")
        return str(data[key])

    def _close(self) -> None:
        for way in self._opened:
            way.close()


class InClusterClient:
    """To one address as another program inside the cluster reaches it. An empty header is not sent at all."""

    def __init__(self, observer: Observer, base: str, host: str, run: str) -> None:
        self.base, self.host = base, host
        self._observer, self._run = observer, run

    def send(self, method: str, path: str, body: Any = None, headers: Any = None, within: float = ANSWER_S) -> Answer:
        """One request, with the same interface as IngressClient."""
        call = numbered(Call(method, path, body, headers or {}), self._run, Host=self.host)
        came = self._observer.ask_http(self.base + path, method=method, headers=call.headers, json=body, within=within)
        return _answer(call, came)

    def ask(self, call: Call, within: float = ANSWER_S) -> Answer:
        return self.send(call.method, call.path, call.body, call.headers, within)

    def secure(self, port: int | None) -> None:
        """From now on it speaks HTTPS, as the server has asked by a redirect."""
        self.base = f"https://{bracketed(urlsplit(self.base).hostname or '')}{f':{port}' if port else ''}"

    def send_all(self, calls: Sequence[Call], at_once: int = 0, within: float = ANSWER_S) -> list[Answer]:
        """Several exchanges, so many at the same time, or all of them; each on a connection of its own."""
        complete = [numbered(call, self._run, Host=self.host) for call in calls]
        came = self._observer.ask_http_often(self.base, complete, at_once or len(complete), within)
        return [_answer(call, one) for call, one in zip(complete, came, strict=True)]


class PodClient(InClusterClient):
    """A client for one pod, from inside the cluster."""

    def __init__(self, observer: Observer, pod: Pod, port: int, host: str, run: str) -> None:
        super().__init__(observer, f"http://{with_port(pod.ip, port)}", host, run)
        self.pod = pod


def _answer(call: Call, came: HttpAnswer) -> Answer:
    headers, sent = {key.lower(): value for key, value in came.headers.items()}, call.headers.get("X-Request-ID", "")
    status, error = came.status or 0, came.error or ""
    return Answer(call.method, call.path, status, came.text, headers, came.duration, error, sent, came.failure)
