"""One platform under test as one scenario uses it: its namespace, what its profile says, and the ways to ask it."""

from __future__ import annotations

import base64
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import TYPE_CHECKING, Any, ClassVar, TypeVar, cast

from holdfast.base.waiting import Deadline, Unknown
from holdfast.clients.http import Answer, Call, IngressClient, numbered
from holdfast.clients.sql import SqlClient
from holdfast.kube import Cluster, Json, NotFound
from holdfast.kube.workloads import is_ready
from holdfast.observer.load import LoadPlan
from holdfast.observer.observer import HttpAnswer, Observer
from holdfast.profiles import model
from holdfast.profiles.stores import CACHE, DATABASE, KINDS
from holdfast.profiles.subject import about
from holdfast.report.redaction import REDACTOR
from holdfast.scenario.refusals import OF_THE_PLATFORM, Reason
from holdfast.scenario.services import Addresses
from holdfast.scenario.suite import Component
from holdfast.scenario.workloads import Parts, Pod, Workload
from holdfast.scenario.world import World

if TYPE_CHECKING:  # customers know their system
    from holdfast.scenario.traffic import Traffic
    from holdfast.stores.store import Store

_CONTROL_PLANE = "node-role.kubernetes.io/control-plane"
_ANSWER_S = 5.0  # seconds for one answer of an instance, as long as any promise about it


CleanUp = Callable[[str, Callable[[], None]], None]
Kind = TypeVar("Kind", bound=Component)


@dataclass(frozen=True, slots=True)
class Clients:
    """Settings of a system's own clients that enter the limits of a takeover, in seconds."""

    deadline: float = 10.0  # longest time that one request may spend on the database
    pool_wait: float = 2.0  # longest wait for a connection
    start_delay: float = 0.0  # that a new instance takes beyond the usual


@dataclass(frozen=True, slots=True)
class Versions:
    """The version that was delivered beside what each instance tells, or what is wrong with its answer."""

    delivered: str
    told: Mapping[str, str]


class Customers:
    """What customers get although everything calls itself ready, as far as the system can tell."""

    name = "service for customers"

    def __init__(self, system: Installation) -> None:
        self._system = system

    def problems(self, deadline: Deadline) -> list[str]:
        """See Component."""
        del deadline  # each question has a short time of its own
        return self._system.unserved()

    def unsettled(self, deadline: Deadline) -> list[str]:
        """See Component. Whoever is not served before a fault is told so by the traffic itself."""
        del deadline
        return []


class Installation:
    """The platform of one profile. What a scenario opens there is removed through `clean_up`."""

    reasons: ClassVar[Mapping[str, Reason]] = OF_THE_PLATFORM  # why something is refused, by the words of the features

    # How an instance of the application is told its version, and where it tells it, and whether it can serve.
    version_setting: ClassVar[str] = "APP_VERSION"
    version_page: ClassVar[str] = "/health/"
    ready_page: ClassVar[str] = "/health/ready/"
    # The promise that everything is whole again after each fault, whatever the scenario is about; empty: it has no id.
    always: ClassVar[str] = ""
    # Seconds for which it must be whole before the next scenario: one good look may fall between two bad ones.
    calm_s: ClassVar[float] = 5.0

    def __init__(self, world: World) -> None:
        suite = world.suite
        self.cluster, self.profile, self.run = suite.cluster, about(suite.profile, world.subject), suite.run
        self.namespace, self._alone = suite.profile.cluster.namespace, bool(world.subject)
        self._suite, self._observer, self._clean_up = suite, suite.observer, world.register
        self._opened: list[IngressClient] = []
        # Registered before anything else, so that it comes last: what is cleaned up may still need the way.
        world.register("close the way through the entrance", self._close)

    def pace(self, usual: float) -> float:
        """How many customers a second come in this run, where usually so many do."""
        return self._suite.settings.pace(usual)

    # What only a system can tell; without one the components rely on what they see themselves.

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
        """Whether an answer names the instance that gave it."""
        return False

    def owns(self, name: str) -> bool:
        """Whether an object of its namespace belongs to it: others may live beside a single entry of a profile."""
        entries = self.profile.entries.values()
        return not self._alone or any(name in (one.name, *one.services) for one in entries)

    def clients(self) -> Clients:
        """How patient the clients of the stores are; those of the suite itself do not wait."""
        return Clients() if self.profile.web else Clients(deadline=0.0, pool_wait=0.0)

    def versions(self) -> Versions | None:
        """The version that is delivered, and what each instance says; None when nobody tells."""
        return None

    def reason(self, text: str) -> Reason:
        """How this system refuses something for a reason. Raises Unknown when it never does."""
        if text not in self.reasons:
            raise Unknown(f"{self.profile.title} refuses nothing because {text}")
        return self.reasons[text]

    def customers(self, doing: str) -> Traffic:
        """Customers who do this all the time, whatever the system does. Raises Unknown when it has no such ones."""
        raise Unknown(f"nobody knows how customers of {self.profile.title} are {doing}")

    def crowd(self, number: int) -> LoadPlan:
        """What so many customers ask for when more and more of them come. Raises Unknown when nobody knows it."""
        raise Unknown(f"nobody knows what {number} customers of {self.profile.title} would ask for")

    def unserved(self) -> list[str]:
        """What is wrong with the answers that customers get although everything calls itself ready."""
        return []

    def lead_through_proxy(self, world: World, service: str) -> None:
        """Calls to a service go through the fault proxy until the scenario ends. In most systems they always do."""

    def refused_write(self) -> str:
        """What a customer is told who stores something new; empty when it is confirmed."""
        return ""

    def damage(self) -> Sequence[str]:
        """What is wrong with the stored data itself; empty when it is sound, or nobody can tell."""
        return ()

    def latest_work(self) -> str:
        """A mark that grows with the work that is done by the clock; empty when there is no such work."""
        return ""

    def is_idle(self, name: str, pod: Pod, since: str) -> str:
        """Why an instance does not do its work yet, empty when it does. `since`: the mark when it was made."""
        del since
        return self.exchanges[name](pod.ip, _ANSWER_S)

    @property
    def clean_up(self) -> CleanUp:
        """Where what a scenario makes is registered for its removal."""
        return self._clean_up

    @property
    def observer(self) -> Observer:
        """The observer inside the cluster, installed when it is first needed."""
        return self._observer()

    @cached_property
    def parts(self) -> Parts:
        """The parts of the system."""
        return Parts(self.cluster, self.profile)

    @cached_property
    def way(self) -> IngressClient:
        """The public entrance."""
        entrance = self.profile.site
        way = IngressClient(entrance.scheme, self.entrance_addresses[0], entrance.host, self.run)
        self._opened.append(way)
        return way

    @cached_property
    def entrances(self) -> Mapping[str, str]:
        """Machine -> address, of each entrance that is ready. Raises Unknown when there is none."""
        given = self.profile.site.address
        return {given: given} if given else ingresses_by_node(self.cluster, self.profile.site.entrance)

    @property
    def entrance_addresses(self) -> list[str]:
        """Addresses of the entrance, the control plane's machine first: no fault of a machine ever hits that one."""
        return list(self.entrances.values())

    @cached_property
    def components(self) -> Sequence[Component]:
        """Everything that must be whole: each entry of the profile, and what customers get."""
        return [*(component_of(self.profile, name)(self, name) for name in self.profile.entries), Customers(self)]

    @property
    def workloads(self) -> Sequence[Workload]:
        """Each entry of the profile."""
        return [one for one in self.components if isinstance(one, Workload)]

    def the(self, kind: type[Kind], name: str = "") -> Kind:
        """The component of this kind and name, or the only one. Raises Unknown with the names of those that exist."""
        there = {one.name: one for one in self.components if isinstance(one, kind)}
        if name in there or (not name and len(there) == 1):
            return there[name or next(iter(there))]
        if not there:
            raise Unknown(f"the profile names no {kind.__name__}")
        names = ", ".join(there)
        asked = f'no {kind.__name__} "{name}"' if name else f"several {kind.__name__}, and none was asked for by name"
        raise Unknown(f"the profile has {asked}; it has {names}")

    def store(self, noun: str) -> Store:
        """The "database" or the "cache": the only such store, or the one of that name. Raises Unknown otherwise."""
        names = list(self.profile.section(noun))
        if not names:
            raise Unknown(f"the profile names no {noun}")
        if len(names) > 1 and noun not in names:
            raise Unknown(f'the profile has several of them and none is called "{noun}": {", ".join(names)}')
        return cast("Store", self.the(Workload, noun if noun in names else names[0]))

    @property
    def database(self) -> Store:
        """What features call the database."""
        return self.store(DATABASE)

    @property
    def cache(self) -> Store:
        """What features call the cache."""
        return self.store(CACHE)

    @property
    def serving(self) -> Sequence[str]:
        """The names of the workloads that serve the website, from the entrance inwards. Raises Unknown without any."""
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
        """The internal addresses."""
        return Addresses(self.cluster, self.profile, self.parts)

    @cached_property
    def exchanges(self) -> Mapping[str, Callable[[str, float], str]]:
        """One exchange with an instance of each entry in its own protocol; what is wrong with its answer."""
        return {one.name: one.silence for one in self.workloads}

    def instance(self, pod: Pod, part: str = "") -> PodClient:
        """The way straight to one instance, of the application unless another one is named, past entrance and front."""
        port = self.profile.entry(part or self.application).port
        return PodClient(self.observer, pod, port, self.profile.site.host, self.run)

    def service(self, part: str) -> InClusterClient:
        """The way to whichever instance of a workload its Service chooses. ValueError when it has none."""
        services = self.profile.entry(part).services
        if not services:
            raise ValueError(f"the profile names no Service in front of the {part}")
        name, ports = next(iter(services.items()))
        return InClusterClient(self.observer, f"http://{name}.{self.namespace}:{min(ports)}", name, self.run)

    @cached_property
    def website(self) -> InClusterClient:
        """The website from inside the cluster: through its Service where customers use that, else the entrance."""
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
            raise Unknown(f"the credential {place} is not there")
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

    def send(self, method: str, path: str, body: Any = None, headers: Any = None, within: float = _ANSWER_S) -> Answer:
        """One exchange, as through the entrance."""
        call = numbered(Call(method, path, body, headers or {}), self._run, Host=self.host)
        came = self._observer.ask_http(self.base + path, method=method, headers=call.headers, json=body, within=within)
        return _answer(call, came)

    def ask(self, call: Call, within: float = _ANSWER_S) -> Answer:
        """The same of a call that was described before."""
        return self.send(call.method, call.path, call.body, call.headers, within)

    def send_all(self, calls: Sequence[Call], at_once: int = 0, within: float = _ANSWER_S) -> list[Answer]:
        """Several exchanges, so many at the same time, or all of them; each on a connection of its own."""
        complete = [numbered(call, self._run, Host=self.host) for call in calls]
        came = self._observer.ask_http_often(self.base, complete, at_once or len(complete), within)
        return [_answer(call, one) for call, one in zip(complete, came, strict=True)]


class PodClient(InClusterClient):
    """Straight to one instance, from inside the cluster."""

    def __init__(self, observer: Observer, pod: Pod, port: int, host: str, run: str) -> None:
        super().__init__(observer, f"http://{pod.ip}:{port}", host, run)
        self.pod = pod


def component_of(profile: model.Profile, name: str) -> type[Workload]:
    """The class that knows an entry of the profile."""
    if not (key := profile.kind_of(name)):
        return Workload
    kind = KINDS[key]
    return kind.store if name in profile.section(key) else kind.companions[type(profile.entry(name))]


def _answer(call: Call, came: HttpAnswer) -> Answer:
    headers, sent = {key.lower(): value for key, value in came.headers.items()}, call.headers.get("X-Request-ID", "")
    return Answer(call.method, call.path, came.status or 0, came.text, headers, came.duration, came.error or "", sent)


def ingresses_by_node(cluster: Cluster, namespace: str) -> dict[str, str]:
    """The address of each machine that carries a ready entrance. Raises Unknown when there is none."""
    pods = cluster.list("pods", namespace)
    carrying = {body["spec"].get("nodeName") for body in pods if is_ready(body) and is_ingress_pod(body)}
    nodes = [body for body in cluster.list("nodes") if body["metadata"]["name"] in carrying]
    found = {body["metadata"]["name"]: _address(body) for body in sorted(nodes, key=_control_plane_first)}
    if not found:
        raise Unknown(f'no machine has a ready entrance (namespace "{namespace}")')
    return found


def is_ingress_pod(pod: Json) -> bool:
    """Whether it has its machine's port for HTTP or HTTPS, whichever ingress controller it is."""
    return any(port.get("hostPort") in (80, 443) for one in pod["spec"]["containers"] for port in one.get("ports", ()))


def _control_plane_first(body: Json) -> tuple[bool, str]:
    return _CONTROL_PLANE not in body["metadata"].get("labels", {}), body["metadata"]["name"]


def _address(body: Json) -> str:
    return next(str(entry["address"]) for entry in body["status"]["addresses"] if entry["type"] == "InternalIP")
