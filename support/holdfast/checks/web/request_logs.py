"""Sends requests with IDs, and checks in which workloads' logs those IDs appear."""

from __future__ import annotations

import secrets
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import chain
from typing import ClassVar

from holdfast.base.english import format_value, the
from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import throughout
from holdfast.checks.web.logs import LOG_DELAY_S, parse_json_line
from holdfast.kube import ApiError
from holdfast.kube.references import resolve
from holdfast.observer.clients.http import HttpResponse, request_id
from holdfast.scenario.inspections.results import HttpResponses, TimedResponses
from holdfast.scenario.platform.installation import Installation, Versions
from holdfast.scenario.world import World

_QUIET_PERIOD_S = 2.0  # how long an ID must stay absent; any line has been written by then
_RECENT_S = 120  # how much of each log is read; a scenario's requests are more recent
_MAX_LINES_PER_REQUEST = 2  # lines per workload and request at most: a failed call is retried once
_MARK = "HTTP_STATUS:"


@dataclass(frozen=True, slots=True)
class CustomerRequests(HttpResponses):
    """Requests that were sent, each with its ID."""

    late_headline: ClassVar[str] = "A customer did not reach the system"
    answers: Sequence[HttpResponse]
    expected_workloads: Sequence[str] = ()  # workloads that they must reach; empty: all behind the Ingress

    def late_or_failed(self, limit: float) -> Sequence[str]:
        """Return a message for each response that is not a 200 with the status "ok", or took over `limit` seconds."""
        problems = [] if self.answers else ["no request was sent"]
        for response in self.answers:
            if response.status != 200 or response.json_field("status") != "ok":
                problems.append(str(response))
            elif response.seconds > limit:
                problems.append(f"{response.path} took {response.seconds:.2f} s")
        return problems

    def __str__(self) -> str:
        statuses = sorted({response.status for response in self.answers})
        return f"{len(self.answers)} requests, answered {format_value(statuses)}"


def request_from_front_pod(system: Installation) -> CustomerRequests:
    """Request the health page on each port of the backend's Service, from a pod of the front workload.

    Raise Unknown if no such pod is ready.
    """
    front, *_, serving = system.profile.site.workloads
    pods, container = system.parts.ready_pods(front), system.profile.entry(front).container
    if not pods:
        raise Unknown(f"the {front} has no ready pod to send the request from")
    ((service, ports),) = system.profile.entry(serving).services.items()
    if system.profile.shared_name(front):
        service = system.platform.host_of(system.namespace, service)
    urls = [f"http://{service}:{port}{system.version_page}" for port in sorted(ports)]
    return CustomerRequests(
        [_curl(system, pods[0].name_from(system.namespace), container, url) for url in urls], [serving]
    )


def _curl(system: Installation, pod: str, container: str, url: str) -> HttpResponse:
    """Run curl in a container to GET the URL with a new request ID. The status is 0 if there was no response."""
    sent_id = request_id(system.run)
    command = ["curl", "-s", "-S", "--noproxy", "*", "--max-time", "5", "-H", f"X-Request-ID: {sent_id}"]
    command += ["-w", f"\n{_MARK}%{{http_code}} %{{time_total}}", url]
    result = system.platform.exec(*resolve(pod, system.namespace), command, container=container)
    text, _, trailer = result.stdout.rpartition(f"\n{_MARK}")
    status, seconds = trailer.split() if trailer else ("0", "0")
    return HttpResponse("GET", url, int(status), text, {"x-request-id": sent_id}, float(seconds), result.stderr.strip())


def request_through_ingress(system: Installation, number: int, host: str = "") -> CustomerRequests:
    """Send `number` sequential requests through the Ingress, with the site's Host header or another one."""
    batch = f"hf-{system.run}-{secrets.token_hex(3)}"
    host_header = {"Host": host} if host else {}
    headers = [{"X-Request-ID": f"{batch}-{i:03}", **host_header} for i in range(number)]
    return CustomerRequests(
        [system.ingress_client.send("GET", system.version_page, headers=request_headers) for request_headers in headers]
    )


def are_all_404() -> ComplaintMatcher[CustomerRequests]:
    """Match if requests were sent, and each got a 404."""

    def complaints(requests: CustomerRequests) -> list[str]:
        problems = [str(response) for response in requests.answers if response.status != 404]
        return problems if requests.answers else ["no request was sent"]

    return without_complaints("every request answered with 404", complaints)


def report_installed_version(installed: Versions | None) -> ComplaintMatcher[CustomerRequests]:
    """Match if every response reports the installed version. Raise Unknown if that is not known."""

    def complaints(requests: CustomerRequests) -> list[str]:
        if installed is None or not requests.answers:
            raise Unknown("the installed version is not known, or no response reports one")
        reported = [(response.path, response.json_field("version")) for response in requests.answers]
        wrong = [(path, version) for path, version in reported if version != installed.deployed]
        return [f"{path} reports version {version} instead of {installed.deployed}" for path, version in wrong]

    return without_complaints("every answer from the installed version", complaints)


@dataclass(frozen=True, slots=True)
class RequestLogs:
    """The request IDs found in each ready pod's log."""

    wanted: frozenset[str]
    by_pod: Mapping[str, Mapping[str, frozenset[str]]]  # workload -> pod -> IDs
    max_lines_per_id: Mapping[str, int] = field(default_factory=dict)  # workload -> most lines under a single ID

    def ids_logged_by(self, workload: str) -> frozenset[str]:
        """Return the request IDs that any pod of the workload has logged."""
        return frozenset(chain.from_iterable(self.by_pod[workload].values()))

    def __str__(self) -> str:
        counts: list[str] = []
        for pods in self.by_pod.values():
            counts.extend(f"{pod} {len(ids)}" for pod, ids in pods.items())
        return f"of {len(self.wanted)} requests logged by: {', '.join(counts)}"


def read_request_logs(system: Installation, requests: TimedResponses, workloads: Iterable[str]) -> RequestLogs:
    """Search the recent logs of these workloads' ready pods for the request IDs."""
    ids_by_pod, max_lines = {}, {}
    for workload in workloads:
        container = system.profile.entry(workload).container
        pods = [pod.name_from(system.namespace) for pod in system.parts.ready_pods(workload)]
        lines = {pod: _lines_by_id(system, pod, container, requests.ids) for pod in pods}
        ids_by_pod[workload] = {pod: frozenset(counts) for pod, counts in lines.items()}
        max_lines[workload] = max(sum(lines.values(), Counter()).values(), default=0)
    return RequestLogs(requests.ids, ids_by_pod, max_lines)


def _lines_by_id(system: Installation, pod: str, container: str, wanted: frozenset[str]) -> Counter[str]:
    """Count the container's recent JSON log lines for each of the wanted request IDs."""
    try:
        text = system.platform.logs(*resolve(pod, system.namespace), container, since_s=_RECENT_S)
    except ApiError as error:
        raise Unknown(f"the log of {pod} cannot be read: {error}") from error
    logged = (str(parse_json_line(line).get("request_id")) for line in text.splitlines() if '"request_id"' in line)
    return Counter(request for request in logged if request in wanted)  # not a line that was cut, or is not ours


def logged_every_request() -> ComplaintMatcher[RequestLogs]:
    """Match if each workload has logged every request ID."""

    def complaints(logs: RequestLogs) -> list[str]:
        problems = []
        for workload in logs.by_pod:
            if missing := logs.wanted - logs.ids_logged_by(workload):
                if (lines := logs.max_lines_per_id.get(workload, 0)) > _MAX_LINES_PER_REQUEST:
                    problems.append(f"requests were logged under another request's ID: one appears in {lines} lines")
                problems.append(f"{len(missing)} of {len(logs.wanted)} requests are not in the log of {the(workload)}")
        return problems

    return without_complaints("every request in the logs", complaints)


def every_pod_served() -> ComplaintMatcher[RequestLogs]:
    """Match if every ready pod has logged at least one of the requests."""

    def complaints(logs: RequestLogs) -> list[str]:
        problems = [f"{workload} has no ready pod" for workload, pods in logs.by_pod.items() if not pods]
        for pods in logs.by_pod.values():
            for pod, ids in pods.items():
                if not ids:
                    problems.append(f"{pod} has served none of {len(logs.wanted)} requests")
        return problems

    return without_complaints("at least one request served by every ready pod", complaints)


def logged_no_request() -> ComplaintMatcher[RequestLogs]:
    """Match if no workload has logged any of the request IDs."""

    def complaints(logs: RequestLogs) -> list[str]:
        return [f"{workload} has logged the request" for workload in logs.by_pod if logs.ids_logged_by(workload)]

    return without_complaints("the request in no log", complaints)


def assert_requests_logged(world: World) -> None:
    """Raise Broken unless every workload that the requests must reach logs all of them."""
    requests = world.things.get(CustomerRequests)
    workloads, matcher = requests.expected_workloads or _website_workloads(world), logged_every_request()
    reason = "A request has not reached the application, or is not in its log"
    world.eventually(lambda _: read_request_logs(world.installation, requests, workloads), matcher, LOG_DELAY_S, reason)


def assert_every_pod_served(world: World) -> None:
    """Raise Broken unless every ready pod behind the Ingress served one of the requests."""
    requests, workloads = world.things.get(CustomerRequests), _website_workloads(world)
    served, reason = every_pod_served(), "A pod received none of the customers' requests"
    world.eventually(lambda _: read_request_logs(world.installation, requests, workloads), served, LOG_DELAY_S, reason)


def assert_requests_not_logged(world: World) -> None:
    """Raise Broken if one of the requests appears in a log behind the Ingress."""
    requests = world.things.get(CustomerRequests)
    reason = "A request for an unknown host name has reached the system"
    system, workloads = world.installation, _website_workloads(world)
    throughout(
        lambda _: read_request_logs(system, requests, workloads),
        logged_no_request(),
        _QUIET_PERIOD_S,
        reason,
        every=1.0,
    )


def _website_workloads(world: World) -> Sequence[str]:
    """Return the workloads that every request to the website passes through."""
    return list(world.installation.profile.site.workloads)
