"""One scenario's view of the cloud: the ways into it and past it, and what the scenario has ordered there."""

from __future__ import annotations

import itertools
import math
import os
import re
import secrets
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cached_property
from typing import Any
from urllib.parse import urlsplit

from holdfast import HttpResponse, Installation, Pod, Unknown, World
from holdfast.plugin.checks import RejectionReason
from holdfast.plugin.traffic import Leftover
from holdfast_examples.common.binding import telemetry
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.persys_cloud.binding import tls_requests
from holdfast_examples.persys_cloud.binding.checks import Check, moment_of
from holdfast_examples.persys_cloud.binding.engines import Engines
from holdfast_examples.persys_cloud.binding.reasons import REASONS
from holdfast_examples.persys_cloud.binding.records import NODES, WORKLOADS, Record, Records
from holdfast_examples.persys_cloud.binding.settings import AGENT, DATABASE, GATEWAY, GITHUB, SCHEDULER, Own
from holdfast_examples.persys_cloud.binding.tls_requests import ANSWER_S, Request, TlsEndpoint

OURS, STAND_IN = "hf-", "t-"  # how the ids of the suite's workloads begin, and those of its servers
RUNNING, STOPPED, COMPLETED, FAILED, GONE = "Running", "Stopped", "Completed", "Failed", "gone"
GONE_ASTRAY = "the gateway goes on calling a scheduler that is gone"
_FORGOTTEN_S = 3600.0  # after so long a workload of the suite belongs to a run that was killed
_AT_ONCE = 8  # requests at the same time where nobody waits for them
_REMOVAL_S = 120.0  # for the most that a scenario orders, on a busy machine
_REMOVED = Check("no workload of the scenario left", "What a customer has ordered cannot be removed")
# Routes that only the example has -> their doors.
_ROUTES = {
    re.compile(r"/workloads/(?!schedule$)[^/]+"): "workload_routes",
    re.compile(r"/workloads/[^/]+/desired-state"): "stop_and_start",
    re.compile(r"/workloads/[^/]+/logs.*"): "output",
    re.compile(r"/reconciliation/stats"): "repair_statistics",
}


@dataclass(slots=True)
class Order:
    """One order, and what is to become of it."""

    body: dict[str, Any]
    goal: str = RUNNING
    services: int = 1
    pages: Sequence[tuple[int, str, str]] = ()  # port, path, and words that it must show
    exit_code: int | None = None  # with which it ends
    cause: str = ""  # what the reason names when it fails
    fetched_by: str = ""  # what tells its clones from others at the stand-in for GitHub
    slow: bool = False  # whether it takes so long to start that its progress must be shown
    hit: bool = False  # whether something was done to it on purpose
    restarted: bool = False  # whether the customer has started it again
    stored_at: int = 0  # a revision at which it had a record, once it was removed
    first_on: str = ""  # the server that its record named at the first look
    answers: list[HttpResponse] = field(default_factory=list)

    @property
    def id(self) -> str:
        """By which the platform knows it."""
        return str(self.body["id"])

    @property
    def server(self) -> str:
        """Where the first answer has placed it; where that names no server, the first record."""
        return str(self.answers[0].json_field("nodeId") or self.first_on)


class Cloud(Installation):
    """The system under test as one scenario uses it."""

    reasons = {**Installation.reasons, **REASONS}  # noqa: RUF012 (as in its base)
    version_setting = "SERVICE_VERSION"
    calm_s = 0.5  # two looks: the removal of the scenario's workloads follows, which takes seconds and needs every part

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self.orders: list[Order] = []  # all that were accepted
        self.meant: Sequence[Order] = ()  # those that "it" and "they" stand for
        self.answers: list[HttpResponse] = []  # all that gateway, schedulers and agents have given
        self.server = ""  # that "this server" stands for
        self._world, self._numbers, self._started = world, itertools.count(1), time.monotonic()
        self._ports: set[int] = set()

    @cached_property
    def own(self) -> Own:
        """What the profile says of the cloud alone."""
        return Own.model_validate(self.profile.own)

    @property
    def ready_page(self) -> str:  # type: ignore[override]
        """See Installation."""
        return self.profile.entry(self.application).health or "/readyz"

    def reason(self, text: str) -> RejectionReason:
        """See Installation."""
        if (known := super().reason(text)).json_fields:
            demand_open(self.profile, "answer_fields")
        return known

    @property
    def it(self) -> Order:
        """The workload that the scenario speaks of. Raises Unknown when there is none."""
        if not self.meant:
            raise Unknown("no order has been accepted that the sentence could speak of")
        return self.meant[0]

    # Names and time.

    @cached_property
    def prefix(self) -> str:
        """How the id of everything begins that this scenario orders; all of it is removed afterwards."""
        demand_open(self.profile, "example_servers")  # elsewhere nothing could be watched, or removed for sure
        prefix = f"{OURS}{secrets.token_hex(4)}-"  # eight digits: no two scenarios share them
        if self.own.workload_routes and self._suite.once.first("remove the workloads of runs that were killed"):
            for name, record in self.records.read(WORKLOADS + OURS).items():
                if self.now() - moment_of(record["createdAt"]) > _FORGOTTEN_S:
                    self.ask(self.schedulers.to("DELETE", f"/workloads/{name}"))
            self.left_data.swept("workloads", _FORGOTTEN_S)
        remedy = "They keep running until a later run that orders one finds them an hour old, or you delete them."
        left = Leftover("the cloud", "workloads", prefix, remedy)
        self.left_data.removed_by("remove what customers have ordered", lambda: self._remove(prefix), left)
        return prefix

    def new_id(self) -> str:
        """For one workload; none is the beginning of another."""
        return f"{self.prefix}{next(self._numbers):04d}"

    def new_port(self) -> int:
        """A port of a server, at random among thousands: scenarios that run beside each other do not meet."""
        free = [port for port in range(self.own.first_port, self.own.last_port + 1) if port not in self._ports]
        self._ports.add(port := secrets.choice(free))
        return port

    def now(self) -> float:
        """The cluster's wall clock, in seconds."""
        return time.monotonic() + self._clock_ahead

    @property
    def started(self) -> float:
        """When the scenario began, on that clock."""
        return self._started + self._clock_ahead

    @cached_property
    def _clock_ahead(self) -> float:
        return self.cluster.timestamp() - time.monotonic()

    # Ways.

    def certificate(self, secret: str) -> dict[str, str]:
        """What somebody shows who has this Secret."""
        return {"certificate": self.secret(f"{secret}/tls.crt"), "key": self.secret(f"{secret}/tls.key")}

    def demanding(self, name: str) -> dict[str, str]:
        """What a caller demands of a part: this name, in a certificate of the platform."""
        return {"authority": self.secret(self.own.authority), "name": name}

    @cached_property
    def gateway(self) -> TlsEndpoint:
        """Any gateway, as a customer reaches it."""
        tls = self.certificate(self.own.customer_certificate) | self.demanding(self.own.gateway_name)
        return TlsEndpoint(self._inside(os.environ.get("API_GATEWAY_URL") or self.profile.site.url), tls)

    @cached_property
    def schedulers(self) -> TlsEndpoint:
        """Any scheduler, as an operator reaches it."""
        tls = self.certificate(self.own.operator_certificate) | self.demanding(self.own.scheduler_name)
        return TlsEndpoint(self._inside(os.environ.get("PROW_SCHEDULER_URL") or self.own.scheduler), tls)

    def secure(self, part: str, address: str) -> TlsEndpoint:
        """The same to one instance of the gateway or of the scheduler."""
        way = self.gateway if part == GATEWAY else self.schedulers
        return TlsEndpoint(f"https://{address}:{urlsplit(way.base).port}", way.tls)

    def plain(self, part: str, pod: Pod | None = None) -> TlsEndpoint:
        """The port without TLS: of one instance, or of whichever its Service chooses."""
        return TlsEndpoint(f"http://{pod.ip}:{self.profile.entry(part).port}" if pod else self.service(part).base)

    def _inside(self, url: str) -> str:
        host = urlsplit(url).hostname or ""
        return url if "." in host else url.replace(f"//{host}", f"//{host}.{self.namespace}")

    def ask_all(self, requests: Sequence[Request], at_once: int = 0, within: float = ANSWER_S) -> list[HttpResponse]:
        """So many at the same time, or all of them; whatever happens is an answer."""
        paths = {one.call.path for one in requests}
        demand_open(self.profile, *(door for route, door in _ROUTES.items() if any(map(route.fullmatch, paths))))
        came = tls_requests.send(self, requests, at_once, within)
        self.answers += came
        return came

    def ask(self, request: Request) -> HttpResponse:
        """One of them."""
        return self.ask_all([request])[0]

    def shown(self, path: str, name: str) -> Any:
        """What the gateway shows on a page under a name. Raises Unknown when it does not."""
        answer = self.ask(self.gateway.to("GET", path))
        if answer.json_field(name) is None:
            raise Unknown(f"the gateway does not tell: {answer}")
        return answer.json_field(name)

    def aside(self, request: Request) -> HttpResponse:
        """A request to a witness, whose answer no customer ever gets."""
        return tls_requests.send(self, [request], 1, ANSWER_S)[0]

    # Witnesses.

    @cached_property
    def records(self) -> Records:
        """The platform's database."""
        return Records(lambda path, body: self.aside(self.plain(DATABASE).to("POST", path, body)))

    @cached_property
    def engines(self) -> Engines:
        """The container engines."""
        demand_open(self.profile, "example_servers")
        return Engines(self, self.own)

    def calls_at_github(self, about: str) -> list[str]:
        """The paths that the stand-in was asked for, where this text is in the path or the request's number."""
        demand_open(self.profile, "repositories")
        answer = self.aside(self.plain(GITHUB).to("GET", f"/_calls?about={about}"))
        if answer.json_field("calls") is None:
            raise Unknown(f"the stand-in for GitHub does not tell who has called: {answer}")
        return list(answer.json_field("calls"))

    def log_of(self, part: str) -> str:
        """What the instances of a part have written since the scenario began, and a moment before."""
        container, seconds = self.profile.entry(part).container, math.ceil(time.monotonic() - self._started) + 1
        pods = [pod for pod in self.parts.pods(part) if pod.ip and not pod.leaving]
        return "\n".join(self.cluster.logs(self.namespace, pod.name, container, since_s=seconds) for pod in pods)

    def lines(self, part: str, **fields: object) -> list[Record]:
        """The lines of that time that have these fields, in the order of their moments."""
        demand_open(self.profile, "cloud_telemetry")
        told = (line for line in telemetry.json_lines(self.log_of(part)) if fields.items() <= line.items())
        return sorted(
            (line for line in told if moment_of(line["ts"]) >= self.started), key=lambda line: str(line["ts"])
        )

    def servers(self) -> dict[str, Record]:
        """The servers as customers see them, without those that scenarios have made up."""
        return {one["nodeId"]: one for one in self.shown("/nodes", "nodes") if not one["nodeId"].startswith(STAND_IN)}

    def status_pages(self, part: str) -> Mapping[str, HttpResponse]:
        """What each ready gateway or scheduler says of itself."""
        pods = self.parts.ready_pods(part)
        asked = [(self.secure(part, pod.ip) if part == GATEWAY else self.plain(part, pod)) for pod in pods]
        answers = self.ask_all([way.to("GET", "/health") for way in asked])
        return {pod.name: answer for pod, answer in zip(pods, answers, strict=True)}

    # What the components ask of a system.

    def unserved(self) -> list[str]:
        """See Installation: a gateway without service discovery, and a server that the schedulers do not know."""
        try:
            return [*self.astray(), *(self._unknown_servers() if self.own.example_servers else ())]
        except Unknown as unknown:
            return [str(unknown)]

    def astray(self) -> Iterator[str]:
        """Which gateway does not use a scheduler that is there, found by service discovery; as far as it tells."""
        if not self.own.status_pages:
            return
        there = {pod.ip for pod in self.parts.ready_pods(SCHEDULER)}
        for name, page in self.status_pages(GATEWAY).items():
            if page.json_field("source") != "discovery":
                yield f"{name} does not use service discovery ({page.json_field('discoveryError') or page})"
            elif str(page.json_field("prow_scheduler")).partition(":")[0] not in there:
                yield f"{GONE_ASTRAY} ({name})"

    def _unknown_servers(self) -> Iterator[str]:
        nodes = self.records.read(NODES).items()
        active = {(name, one["ipAddress"]) for name, one in nodes if one["status"] == "active"}
        there = {(pod.name, pod.ip) for pod in self.parts.ready_pods(AGENT)}
        yield from (f"the server {name} is not active" for name, _ in sorted(there - active))
        yield from (
            f"{name} is gone and counts as active"
            for name, _ in sorted(active - there)
            if not name.startswith(STAND_IN)
        )

    def _remove(self, prefix: str) -> None:
        """Past the gateway, which may be what is broken; what the platform leaves on a server is removed there."""

        def left() -> list[str]:
            if not self.own.workload_routes:
                self.records.delete(WORKLOADS + prefix)
            records = self.records.read(WORKLOADS + prefix)
            wanted = [name for name, one in records.items() if one.get("desiredState") != "Deleted"]
            self.ask_all([self.schedulers.to("DELETE", f"/workloads/{name}") for name in wanted], _AT_ONCE)
            if records:
                return [f"{len(records)} workloads are still there"]
            for container in self.engines.containers(prefix):
                self.engines.delete(container)
            for server, volume in self.engines.volumes(prefix):
                self.engines.delete_volume(server, volume)
            self.records.delete(NODES + STAND_IN + prefix)
            return []

        _REMOVED.soon(self._world, left, _REMOVAL_S)


def cloud_of(world: World) -> Cloud:
    """The cloud as this scenario uses it."""
    if not isinstance(world.installation, Cloud):
        raise Unknown(f"{world.installation.profile.title} is no cloud")
    return world.installation
