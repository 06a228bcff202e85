"""Sends requests with IDs, and checks in which workloads' logs those IDs appear."""

from __future__ import annotations

import secrets
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import ClassVar

from holdfast.base.english import format_value, the
from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import throughout
from holdfast.checks.web.logs import WRITTEN_S, parsed
from holdfast.clients.http import HttpResponse, request_id
from holdfast.kube import ApiError
from holdfast.scenario.inspections.results import HttpResponses, TimedResponses
from holdfast.scenario.platform.installation import Installation, Versions
from holdfast.scenario.world import World

_UNSEEN_S = 2.0  # for which an ID must stay absent: any line has been written by then
_RECENT_S = 120  # of log that are read: a scenario's requests are younger
_LINES_EACH = 2  # lines per workload and request at most: a failed call is retried once
_MARK = "HTTP_STATUS:"


@dataclass(frozen=True, slots=True)
class CustomerRequests(HttpResponses):
    """Requests that were sent, each with its ID."""

    late_headline: ClassVar[str] = "A customer did not reach the system"
    answers: Sequence[HttpResponse]
    known_to: Sequence[str] = ()  # workloads that they must reach; empty: all behind the Ingress

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """See Answers: each answered 200 "ok" by the application, in time."""
        found = [] if self.answers else ["no request was sent"]
        for answer in self.answers:
            if answer.status != 200 or answer.json_field("status") != "ok":
                found.append(str(answer))
            elif answer.seconds > limit:
                found.append(f"{answer.path} took {answer.seconds:.2f} s")
        return found

    def __str__(self) -> str:
        return (
            f"{len(self.answers)} requests, answered {format_value(sorted({answer.status for answer in self.answers}))}"
        )


def ask_from_the_front(system: Installation) -> CustomerRequests:
    """Requests the health page on each port of the backend's Service, from a pod of the front workload.

    Raises Unknown when no such pod is ready.
    """
    front, *_, serving = system.profile.site.workloads
    pods, container = system.parts.ready_pods(front), system.profile.entry(front).container
    if not pods:
        raise Unknown(f"the {front} has no ready pod to send the request from")
    ((service, ports),) = system.profile.entry(serving).services.items()
    urls = [f"http://{service}:{port}{system.version_page}" for port in sorted(ports)]
    return CustomerRequests([_curl(system, pods[0].name, container, url) for url in urls], [serving])


def _curl(system: Installation, pod: str, container: str, url: str) -> HttpResponse:
    asked = request_id(system.run)
    command = ["curl", "-s", "-S", "--noproxy", "*", "--max-time", "5", "-H", f"X-Request-ID: {asked}"]
    command += ["-w", f"\n{_MARK}%{{http_code}} %{{time_total}}", url]
    told = system.cluster.exec(system.namespace, pod, command, container=container)
    text, _, figures = told.stdout.rpartition(f"\n{_MARK}")
    status, seconds = figures.split() if figures else ("0", "0")
    return HttpResponse("GET", url, int(status), text, {"x-request-id": asked}, float(seconds), told.stderr.strip())


def open_as_customers(system: Installation, number: int, host: str = "") -> CustomerRequests:
    """Sends `number` sequential requests through the Ingress, with the site's Host header or another one."""
    batch = f"hf-{system.run}-{secrets.token_hex(3)}"
    name = {"Host": host} if host else {}
    headers = [{"X-Request-ID": f"{batch}-{i:03}", **name} for i in range(number)]
    return CustomerRequests([system.way.send("GET", system.version_page, headers=one) for one in headers])


def find_nobody() -> ComplaintMatcher[CustomerRequests]:
    def complaints(asked: CustomerRequests) -> list[str]:
        found = [str(answer) for answer in asked.answers if answer.status != 404]
        return found if asked.answers else ["no request was sent"]

    return without_complaints("every request answered with 404", complaints)


def come_from(installed: Versions | None) -> ComplaintMatcher[CustomerRequests]:
    """Matches when every response reports the installed version. Raises Unknown when that is not known."""

    def complaints(asked: CustomerRequests) -> list[str]:
        if installed is None or not asked.answers:
            raise Unknown("the installed version is not known, or no response reports one")
        told = [(answer.path, answer.json_field("version")) for answer in asked.answers]
        wrong = [(path, version) for path, version in told if version != installed.delivered]
        return [f"{path} reports version {version}, installed is {installed.delivered}" for path, version in wrong]

    return without_complaints("every answer from the installed version", complaints)


@dataclass(frozen=True, slots=True)
class RequestLogs:
    """The request IDs found in each ready pod's log."""

    wanted: frozenset[str]
    by_pod: Mapping[str, Mapping[str, frozenset[str]]]  # part -> pod -> IDs
    most: Mapping[str, int] = field(default_factory=dict)  # workload -> most lines under a single ID

    def known_to(self, part: str) -> frozenset[str]:
        """The IDs logged by any pod of a workload."""
        return frozenset(one for ids in self.by_pod[part].values() for one in ids)

    def __str__(self) -> str:
        counts = [f"{pod} {len(ids)}" for pods in self.by_pod.values() for pod, ids in pods.items()]
        return f"of {len(self.wanted)} requests logged by: {', '.join(counts)}"


def read_request_logs(system: Installation, asked: TimedResponses, parts: Iterable[str]) -> RequestLogs:
    """Searches the recent logs of these workloads' ready pods for the request IDs."""
    found, most = {}, {}
    for part in parts:
        container = system.profile.entry(part).container
        pods = [pod.name for pod in system.parts.ready_pods(part)]
        lines = {pod: _lines_by_id(system, pod, container, asked.ids) for pod in pods}
        found[part] = {pod: frozenset(counts) for pod, counts in lines.items()}
        most[part] = max(sum(lines.values(), Counter()).values(), default=0)
    return RequestLogs(asked.ids, found, most)


def _lines_by_id(system: Installation, pod: str, container: str, wanted: frozenset[str]) -> Counter[str]:
    try:
        text = system.cluster.logs(system.namespace, pod, container, since_s=_RECENT_S)
    except ApiError as error:
        raise Unknown(f"the log of {pod} cannot be read: {error}") from error
    logged = (str(parsed(line).get("request_id")) for line in text.splitlines() if '"request_id"' in line)
    return Counter(request for request in logged if request in wanted)  # not a line that was cut, or is not ours


def logged_every_request() -> ComplaintMatcher[RequestLogs]:
    def complaints(logs: RequestLogs) -> list[str]:
        found = []
        for part in logs.by_pod:
            if missing := logs.wanted - logs.known_to(part):
                if (lines := logs.most.get(part, 0)) > _LINES_EACH:
                    found.append(f"requests were logged under another request's ID: one appears in {lines} lines")
                found.append(f"{len(missing)} of {len(logs.wanted)} requests are not in the log of {the(part)}")
        return found

    return without_complaints("every request in the logs", complaints)


def every_instance_served() -> ComplaintMatcher[RequestLogs]:
    def complaints(logs: RequestLogs) -> list[str]:
        found = [f"{part} has no ready pod" for part, pods in logs.by_pod.items() if not pods]
        idle = [pod for pods in logs.by_pod.values() for pod, ids in pods.items() if not ids]
        return found + [f"{pod} has served none of {len(logs.wanted)}" for pod in idle]

    return without_complaints("at least one request served by every ready pod", complaints)


def logged_no_request() -> ComplaintMatcher[RequestLogs]:
    def complaints(logs: RequestLogs) -> list[str]:
        return [f"{part} has logged the request" for part in logs.by_pod if logs.known_to(part)]

    return without_complaints("the request in no log", complaints)


def demand_known(world: World) -> None:
    """Raises Broken unless every workload that the requests must reach logs all of them."""
    asked = world.things.get(CustomerRequests)
    wanted, known = asked.known_to or _behind(world), logged_every_request()
    reason = "A request has not reached the application, or is not in its log"
    world.eventually(lambda _: read_request_logs(world.installation, asked, wanted), known, WRITTEN_S, reason)


def demand_spread(world: World) -> None:
    """Raises Broken unless every ready pod behind the Ingress served one of the requests."""
    asked, parts = world.things.get(CustomerRequests), _behind(world)
    served, reason = every_instance_served(), "An instance stands idle while customers come"
    world.eventually(lambda _: read_request_logs(world.installation, asked, parts), served, WRITTEN_S, reason)


def demand_unknown(world: World) -> None:
    """Raises Broken when one of the requests appears in a log behind the Ingress."""
    asked = world.things.get(CustomerRequests)
    reason = "A request under an unknown name has reached the system"
    system, parts = world.installation, _behind(world)
    throughout(lambda _: read_request_logs(system, asked, parts), logged_no_request(), _UNSEEN_S, reason, every=1.0)


def _behind(world: World) -> Sequence[str]:
    """The workloads that every request passes through."""
    return list(world.installation.profile.site.workloads)
