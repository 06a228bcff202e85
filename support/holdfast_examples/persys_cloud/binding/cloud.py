"""One scenario's access to the cloud: its endpoints, database and container engines, and the orders placed so far."""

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
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.persys_cloud.binding import tls_requests
from holdfast_examples.persys_cloud.binding.checks import CloudCheck, parse_timestamp
from holdfast_examples.persys_cloud.binding.engines import Engines
from holdfast_examples.persys_cloud.binding.reasons import REASONS
from holdfast_examples.persys_cloud.binding.records import NODES, WORKLOADS, EtcdRecords, Record
from holdfast_examples.persys_cloud.binding.settings import AGENT, DATABASE, GATEWAY, GITHUB, SCHEDULER, CloudSettings
from holdfast_examples.persys_cloud.binding.tls_requests import RESPONSE_TIMEOUT_S, EndpointRequest, TlsEndpoint

TEST_WORKLOAD_PREFIX = "hf-"  # id prefix of holdfast's workloads
FAKE_SERVER_PREFIX = "t-"  # id prefix of holdfast's fake servers
RUNNING, STOPPED, COMPLETED, FAILED, GONE = "Running", "Stopped", "Completed", "Failed", "gone"
STALE_SCHEDULER = "the gateway keeps calling a scheduler that no longer exists"
_ABANDONED_AFTER_S = 3600.0  # an older test workload must belong to a run that was killed
_CLEAN_UP_CONCURRENCY = 8
_REMOVAL_S = 120.0  # enough for the largest scenario on a busy node
_REMOVED = CloudCheck("all of the scenario's workloads removed", "The test workloads could not be removed")
# Route that only the example has -> the key in the profile's `own` that enables it.
_OPTIONAL_ROUTES = {
    re.compile(r"/workloads/(?!schedule$)[^/]+"): "workload_routes",
    re.compile(r"/workloads/[^/]+/desired-state"): "stop_and_start",
    re.compile(r"/workloads/[^/]+/logs.*"): "output",
    re.compile(r"/reconciliation/stats"): "repair_statistics",
}


@dataclass(slots=True)
class Order:
    """A customer's request to run a workload, with its expected outcome and the responses so far."""

    body: dict[str, Any]
    expected_status: str = RUNNING
    service_count: int = 1
    pages: Sequence[tuple[int, str, str]] = ()  # (port, path, expected text)
    exit_code: int | None = None
    expected_reason: str = ""  # text that the status reason must contain if the workload fails
    clone_marker: str = ""  # URL segment that identifies this order's clones at the GitHub stub
    starts_slowly: bool = False  # starts so slowly that the status must show its progress
    disrupted: bool = False  # the scenario has disrupted it on purpose
    restarted: bool = False  # by the customer
    last_known_revision: int = 0  # of a removed workload: an etcd revision at which its record still existed
    first_server: str = ""  # the server in its record when that was first read
    responses: list[HttpResponse] = field(default_factory=list)

    @property
    def id(self) -> str:
        """The id of the ordered workload."""
        return str(self.body["id"])

    @property
    def server(self) -> str:
        """The server that the workload was first placed on, from the first response or else from its record."""
        return str(self.responses[0].json_field("nodeId") or self.first_server)


class Cloud(Installation):
    """The Persys Cloud installation under test, with the state of one scenario."""

    reasons = {**Installation.reasons, **REASONS}  # noqa: RUF012 (as in its base)
    version_setting = "SERVICE_VERSION"
    stable_period_s = (
        0.5  # two polls suffice: removing the workloads afterwards takes seconds and needs every component
    )

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self.orders: list[Order] = []  # accepted orders only
        self.current_orders: Sequence[Order] = ()  # what steps call "the workload" or "the web servers"
        self.responses: list[HttpResponse] = []  # from gateways, schedulers and agents
        self.current_server = ""  # what steps call "this server"
        self._world, self._id_counter, self._started = world, itertools.count(1), time.monotonic()
        self._used_ports: set[int] = set()

    @cached_property
    def own(self) -> CloudSettings:
        """The settings specific to Persys Cloud, from the profile's `own` section."""
        return CloudSettings.model_validate(self.profile.own)

    @property
    def ready_page(self) -> str:  # type: ignore[override]
        """The path of the application's readiness endpoint."""
        return self.profile.entry(self.application).health or "/readyz"

    def reason(self, text: str) -> RejectionReason:
        """Return the response expected for the rejection reason that a step names.

        Skip the scenario if that needs JSON fields that this installation does not send.
        """
        reason = super().reason(text)
        if reason.json_fields:
            require_capabilities(self.profile, "answer_fields")
        return reason

    @property
    def current_order(self) -> Order:
        """The order that steps call "the workload". Raises Unknown if there is none."""
        if not self.current_orders:
            raise Unknown("this step needs a workload, but no order has been accepted")
        return self.current_orders[0]

    # Names and time.

    @cached_property
    def prefix(self) -> str:
        """The random id prefix of this scenario's workloads. Its first use registers the clean-up that removes them.

        Once per run, it also removes old workloads that killed runs have left behind.
        """
        require_capabilities(
            self.profile, "example_servers"
        )  # on other servers, workloads cannot be watched or safely removed
        prefix = f"{TEST_WORKLOAD_PREFIX}{secrets.token_hex(4)}-"
        if self.own.workload_routes and self._suite.once.first("remove the workloads of runs that were killed"):
            for name, record in self.records.read(WORKLOADS + TEST_WORKLOAD_PREFIX).items():
                if self.now() - parse_timestamp(record["createdAt"]) > _ABANDONED_AFTER_S:
                    self.send_request(self.schedulers.build_request("DELETE", f"/workloads/{name}"))
            self.left_data.forget_removed("workloads", _ABANDONED_AFTER_S)
        remedy = "Delete them, or a later run that orders workloads will remove them once they are an hour old."
        leftover = Leftover("the cloud", "workloads", prefix, remedy)
        self.left_data.register_removal(
            "remove the test workloads", lambda: self._remove_test_workloads(prefix), leftover
        )
        return prefix

    def new_id(self) -> str:
        """Return a new workload id. Ids are zero-padded, so that none is a prefix of another."""
        return f"{self.prefix}{next(self._id_counter):04d}"

    def new_port(self) -> int:
        """Return a host port that this scenario has not used. It is random, so parallel scenarios rarely collide."""
        free = [port for port in range(self.own.first_port, self.own.last_port + 1) if port not in self._used_ports]
        port = secrets.choice(free)
        self._used_ports.add(port)
        return port

    def now(self) -> float:
        """Return the current Unix time on the cluster's clock."""
        return time.monotonic() + self._clock_offset

    @property
    def scenario_started_at(self) -> float:
        """The Unix time at which the scenario began, on the cluster's clock."""
        return self._started + self._clock_offset

    @cached_property
    def _clock_offset(self) -> float:
        """The seconds to add to `time.monotonic()` to get the cluster's Unix time."""
        return self.platform.timestamp() - time.monotonic()

    # Endpoints and requests.

    def certificate(self, secret: str) -> dict[str, str]:
        """Return the `certificate` and `key` from a TLS Secret."""
        return {"certificate": self.secret(f"{secret}/tls.crt"), "key": self.secret(f"{secret}/tls.key")}

    def verification_options(self, name: str) -> dict[str, str]:
        """Return TLS options that require a server certificate for `name`, signed by the platform's CA."""
        return {"authority": self.secret(self.own.authority), "name": name}

    @cached_property
    def gateway(self) -> TlsEndpoint:
        """The endpoint of the gateways' Service, with a customer's client certificate."""
        tls = self.certificate(self.own.customer_certificate) | self.verification_options(self.own.gateway_name)
        return TlsEndpoint(self._qualify_host(os.environ.get("API_GATEWAY_URL") or self.profile.site.url), tls)

    @cached_property
    def schedulers(self) -> TlsEndpoint:
        """The endpoint of the schedulers' Service, with an operator's client certificate."""
        tls = self.certificate(self.own.operator_certificate) | self.verification_options(self.own.scheduler_name)
        return TlsEndpoint(self._qualify_host(os.environ.get("PROW_SCHEDULER_URL") or self.own.scheduler), tls)

    def secure(self, part: str, address: str) -> TlsEndpoint:
        """Return the HTTPS endpoint of the gateway or scheduler pod at this IP address."""
        service = self.gateway if part == GATEWAY else self.schedulers
        return TlsEndpoint(f"https://{address}:{urlsplit(service.base).port}", service.tls)

    def http_endpoint(self, part: str, pod: Pod | None = None) -> TlsEndpoint:
        """Return the plain HTTP endpoint of a component's pod, or of its Service if no pod is given."""
        return TlsEndpoint(f"http://{pod.ip}:{self.profile.entry(part).port}" if pod else self.service(part).base)

    def _qualify_host(self, url: str) -> str:
        """Return the URL with the name by which the observer reaches its host, if that is a bare service name."""
        host = urlsplit(url).hostname or ""
        return url if "." in host else url.replace(f"//{host}", f"//{self.platform.host_of(self.namespace, host)}")

    def send_all(
        self, requests: Sequence[EndpointRequest], concurrency: int = 0, within: float = RESPONSE_TIMEOUT_S
    ) -> list[HttpResponse]:
        """Send the requests, and record and return their responses. Network errors are returned as responses too.

        A `concurrency` of 0 sends all at once. The scenario is skipped if the installation lacks one of the routes.
        """
        paths = {request.http_request.path for request in requests}
        for route, profile_key in _OPTIONAL_ROUTES.items():
            if any(route.fullmatch(path) for path in paths):
                require_capabilities(self.profile, profile_key)
        responses = tls_requests.send(self, requests, concurrency, within)
        self.responses += responses
        return responses

    def send_request(self, request: EndpointRequest) -> HttpResponse:
        """Send one request, and record and return its response."""
        return self.send_all([request])[0]

    def get_json_field(self, path: str, name: str) -> Any:
        """GET a path from the gateway, and return the JSON field `name`. Raise Unknown if it is missing."""
        response = self.send_request(self.gateway.build_request("GET", path))
        if response.json_field(name) is None:
            raise Unknown(f"the gateway's response has no field {name!r}: {response}")
        return response.json_field(name)

    def send_unrecorded(self, request: EndpointRequest) -> HttpResponse:
        """Send a request without recording its response. Use this for internal endpoints that customers never see."""
        return tls_requests.send(self, [request], 1, RESPONSE_TIMEOUT_S)[0]

    # Direct access to the platform's state.

    @cached_property
    def records(self) -> EtcdRecords:
        """A client for the platform's etcd database."""
        return EtcdRecords(
            lambda path, body: self.send_unrecorded(self.http_endpoint(DATABASE).build_request("POST", path, body))
        )

    @cached_property
    def engines(self) -> Engines:
        """A client for the container engines of all servers."""
        require_capabilities(self.profile, "example_servers")
        return Engines(self, self.own)

    def github_requests(self, marker: str) -> list[str]:
        """Return the paths of the requests to the GitHub stub that have `marker` in their path or request ID."""
        require_capabilities(self.profile, "repositories")
        response = self.send_unrecorded(self.http_endpoint(GITHUB).build_request("GET", f"/_calls?about={marker}"))
        if response.json_field("calls") is None:
            raise Unknown(f"the GitHub stub did not return its request log: {response}")
        return list(response.json_field("calls"))

    def read_component_log(self, part: str) -> str:
        """Return the logs of a component's pods, from just before the scenario began."""
        container, seconds = self.profile.entry(part).container, math.ceil(time.monotonic() - self._started) + 1
        pods = [pod for pod in self.parts.pods(part) if pod.ip and not pod.leaving]
        return "\n".join(self.platform.logs(self.namespace, pod.name, container, since_s=seconds) for pod in pods)

    def read_log_events(self, part: str, **fields: object) -> list[Record]:
        """Return a component's JSON log lines from this scenario that have the given field values, oldest first."""
        require_capabilities(self.profile, "cloud_telemetry")
        matching = []
        for line in telemetry.json_lines(self.read_component_log(part)):
            if fields.items() <= line.items() and parse_timestamp(line["ts"]) >= self.scenario_started_at:
                matching.append(line)
        return sorted(matching, key=lambda line: str(line["ts"]))

    def servers(self) -> dict[str, Record]:
        """Return the servers that the gateway lists, by name, without holdfast's fake servers."""
        return {
            node["nodeId"]: node
            for node in self.get_json_field("/nodes", "nodes")
            if not node["nodeId"].startswith(FAKE_SERVER_PREFIX)
        }

    def status_pages(self, part: str) -> Mapping[str, HttpResponse]:
        """Return the /health response of each ready gateway or scheduler pod, by pod name."""
        pods = self.parts.ready_pods(part)
        endpoints = [(self.secure(part, pod.ip) if part == GATEWAY else self.http_endpoint(part, pod)) for pod in pods]
        responses = self.send_all([endpoint.build_request("GET", "/health") for endpoint in endpoints])
        return {pod.name: response for pod, response in zip(pods, responses, strict=True)}

    # Health checks and clean-up.

    def client_errors(self) -> list[str]:
        """Return the problems that readiness does not show: failed service discovery, and wrongly listed servers."""
        try:
            problems = list(self.discovery_problems())
            if self.own.example_servers:
                problems.extend(self._registration_problems())
        except Unknown as unknown:
            return [str(unknown)]
        return problems

    def discovery_problems(self) -> Iterator[str]:
        """Yield a problem for each gateway that reports it does not use a ready scheduler from service discovery."""
        if not self.own.status_pages:
            return
        scheduler_ips = {pod.ip for pod in self.parts.ready_pods(SCHEDULER)}
        for name, page in self.status_pages(GATEWAY).items():
            if page.json_field("source") != "discovery":
                yield f"{name} does not use service discovery ({page.json_field('discoveryError') or page})"
            elif str(page.json_field("prow_scheduler")).partition(":")[0] not in scheduler_ips:
                yield f"{STALE_SCHEDULER} ({name})"

    def _registration_problems(self) -> Iterator[str]:
        """Yield a problem for each mismatch between the ready agent pods and the active servers in the database."""
        nodes = self.records.read(NODES).items()
        active = {(name, node["ipAddress"]) for name, node in nodes if node["status"] == "active"}
        ready = {(pod.name, pod.ip) for pod in self.parts.ready_pods(AGENT)}
        for name, _ in sorted(ready - active):
            yield f"the server {name} is ready, but is not registered as active"
        for name, _ in sorted(active - ready):
            if not name.startswith(FAKE_SERVER_PREFIX):
                yield f"the server {name} is registered as active, but has no ready pod at its address"

    def _remove_test_workloads(self, prefix: str) -> None:
        """Remove the workloads and fake servers with this id prefix, and any containers and volumes left behind.

        This bypasses the gateway, which may be broken.
        """

        def remove_remaining() -> list[str]:
            """Make one attempt to remove everything, and return a problem if workloads still exist."""
            if not self.own.workload_routes:
                self.records.delete(WORKLOADS + prefix)
            records = self.records.read(WORKLOADS + prefix)
            to_delete = [name for name, record in records.items() if record.get("desiredState") != "Deleted"]
            self.send_all(
                [self.schedulers.build_request("DELETE", f"/workloads/{name}") for name in to_delete],
                _CLEAN_UP_CONCURRENCY,
            )
            if records:
                return [f"{len(records)} workloads are still there"]
            for container in self.engines.containers(prefix):
                self.engines.delete(container)
            for server, volume in self.engines.volumes(prefix):
                self.engines.delete_volume(server, volume)
            self.records.delete(NODES + FAKE_SERVER_PREFIX + prefix)
            return []

        _REMOVED.assert_eventually(self._world, remove_remaining, _REMOVAL_S)


def cloud_of(world: World) -> Cloud:
    """Return the scenario's installation. Raise Unknown if it is not a Persys Cloud."""
    if not isinstance(world.installation, Cloud):
        raise Unknown(f"{world.installation.profile.title} is not a Persys Cloud installation")
    return world.installation
