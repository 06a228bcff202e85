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

from holdfast import ApiError, HttpResponse, Installation, Pod, Skipped, Unknown, World
from holdfast.plugin.checks import RejectionReason
from holdfast.plugin.traffic import Leftover
from holdfast_examples.common.binding import telemetry
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.waiting import wait_until
from holdfast_examples.persys_cloud.binding import tls_requests
from holdfast_examples.persys_cloud.binding.checks import CloudCheck, parse_timestamp
from holdfast_examples.persys_cloud.binding.engines import Engines
from holdfast_examples.persys_cloud.binding.reasons import REASONS, without_error_codes
from holdfast_examples.persys_cloud.binding.records import NODES, WORKLOADS, EtcdRecords, Record
from holdfast_examples.persys_cloud.binding.settings import AGENT, DATABASE, GATEWAY, GITHUB, SCHEDULER, CloudSettings
from holdfast_examples.persys_cloud.binding.tls_requests import RESPONSE_TIMEOUT_S, EndpointRequest, TlsEndpoint

TEST_WORKLOAD_PREFIX = "hf-"  # id prefix of holdfast's workloads
ORDER_NAME = "acceptance-test"  # the published product's agent cannot start a workload with a space in its name
FAKE_SERVER_PREFIX = "t-"  # id prefix of holdfast's fake servers
RUNNING, STOPPED, COMPLETED, FAILED, GONE = "Running", "Stopped", "Completed", "Failed", "gone"
STALE_SCHEDULER = "the gateway keeps calling a scheduler that no longer exists"
_TEST_WORKLOAD_ID = re.compile(TEST_WORKLOAD_PREFIX + r"[0-9a-f]{8}-\d{4}")
_ABANDONED_AFTER_S = 3600.0  # an older test workload must belong to a run that was killed
_CLEAN_UP_CONCURRENCY = 8
_REMOVAL_S = 120.0  # enough for the largest scenario on a busy node
_LATE_CONTAINER_S = 2.0  # an agent may still be creating the container of a record that was deleted directly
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
    first_server: str = ""  # from the first response that named one, or else from its record
    responses: list[HttpResponse] = field(default_factory=list)

    @property
    def id(self) -> str:
        """The id of the ordered workload."""
        return str(self.body["id"])

    @property
    def server(self) -> str:
        """The server that the workload was first placed on."""
        return self.first_server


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
        self._servers_by_node_id: dict[str, str] = {}

    @cached_property
    def own(self) -> CloudSettings:
        """The settings specific to Persys Cloud, from the profile's `own` section."""
        return CloudSettings.model_validate(self.profile.own)

    @property
    def ready_page(self) -> str:  # type: ignore[override]
        """The path of the application's readiness endpoint."""
        return self.profile.entry(self.application).health or "/readyz"

    def reason(self, text: str) -> RejectionReason:
        """Return the response expected for the rejection reason that a step names."""
        reason = super().reason(text)
        return reason if self.own.answer_fields else without_error_codes(reason)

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
        if not self.own.example_servers:
            self._require_prepared_servers()
        prefix = f"{TEST_WORKLOAD_PREFIX}{secrets.token_hex(4)}-"
        if self._suite.once.first("remove the workloads of runs that were killed"):
            for name, record in self.records.read(WORKLOADS + TEST_WORKLOAD_PREFIX).items():
                is_old = self.now() - parse_timestamp(record["createdAt"]) > _ABANDONED_AFTER_S
                if is_old and _TEST_WORKLOAD_ID.fullmatch(name):
                    self.remove_once(name)
            self.left_data.forget_removed("workloads", _ABANDONED_AFTER_S)
        remedy = "Delete them, or a later run that orders workloads will remove them once they are an hour old."
        leftover = Leftover("the cloud", "workloads", prefix, remedy)
        self.left_data.register_removal(
            "remove the test workloads", lambda: self._remove_test_workloads(prefix), leftover
        )
        return prefix

    def _require_prepared_servers(self) -> None:
        """Skip the scenario unless holdfast can watch and remove workloads, and no order makes a server pull images."""
        try:
            obstacles = self.engines.missing_images(self.own.web_image, self.own.job_image)
        except (Unknown, ApiError) as error:
            if "engine" in self.own.model_fields_set:  # the profile says that it is there, so it has failed
                raise
            obstacles = [str(error)]
        if obstacles:
            raise Skipped(
                "holdfast orders workloads only if it reaches every server's container engine, and that has the test "
                f"images (profile keys own.engine, own.engine_socket, own.web_image and own.job_image): {obstacles[0]}"
            )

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

    def list_workloads(self) -> dict[str, Record]:
        """Return the workloads that the gateway lists, by id. Raise Unknown if it returns no list."""
        response = self.send_request(self.gateway.build_request("GET", "/workloads"))
        entries = [] if response.text.strip() == "null" else response.body  # Go encodes an empty list as null
        if response.status != 200 or not isinstance(entries, list):
            raise Unknown(f"the gateway returned no list of workloads: {response}")
        return {entry["id"]: entry for entry in entries}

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
            self.server_name(node["nodeId"]): node
            for node in self.get_json_field("/nodes", "nodes")
            if not node["nodeId"].startswith(FAKE_SERVER_PREFIX)
        }

    def server_name(self, node_id: str) -> str:
        """Return the name of the agent pod that has registered under this id, or the id if there is no such pod.

        The published product's agents draw a random id, so they are recognised by their address.
        """
        if self.own.example_servers or not node_id:
            return node_id
        if node_id not in self._servers_by_node_id:
            pods = {pod.ip: pod.name for pod in self.parts.pods(AGENT)}
            for registered_id, node in self.records.read(NODES).items():
                if node["ipAddress"] in pods:
                    self._servers_by_node_id[registered_id] = pods[node["ipAddress"]]
        return self._servers_by_node_id.get(node_id, node_id)

    def read_workloads(self, prefix: str) -> dict[str, Record]:
        """Return the records of the workloads with this id prefix, with each server's name as its `nodeId`."""
        records = self.records.read(WORKLOADS + prefix)
        return {
            name: {**record, "nodeId": self.server_name(record.get("nodeId", ""))} for name, record in records.items()
        }

    def pinning_labels(self, server: str) -> dict[str, str]:
        """Return the labels that pin a workload to this server. Skip the scenario if another server has them too."""
        if self.own.example_servers:
            return {"node": server}
        labels = {name: dict(node.get("labels") or {}) for name, node in self.servers().items()}
        if server not in labels:
            raise Unknown(f"the gateway lists no server at the address of {server}")
        for name in labels.keys() & set(self.engines.servers()) - {server}:
            if labels[server].items() <= labels[name].items():
                raise Skipped(f"no label tells the server {server} from {name}: give each agent its own NODE_APP")
        return labels[server]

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
            if not self.own.status_pages:  # then only a request shows whether the gateway reaches a scheduler
                self.list_workloads()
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
        _REMOVED.assert_eventually(self._world, lambda: self.remove_once(prefix), _REMOVAL_S)
        if not self.own.workload_routes:
            wait_until(self._world, time.monotonic() + _LATE_CONTAINER_S, "An agent may still create a container")
            _REMOVED.assert_eventually(self._world, lambda: self.remove_once(prefix), _REMOVAL_S)

    def remove_once(self, prefix: str) -> list[str]:
        """Make one attempt to remove everything with this id prefix, and return a problem if anything was there."""
        records = self.records.read(WORKLOADS + prefix)
        if records and self.own.workload_routes:
            to_delete = [name for name, record in records.items() if record.get("desiredState") != "Deleted"]
            self.send_all(
                [self.schedulers.build_request("DELETE", f"/workloads/{name}") for name in to_delete],
                _CLEAN_UP_CONCURRENCY,
            )
            return [f"{len(records)} workloads are still there"]
        if records:
            self.records.delete(WORKLOADS + prefix)
        containers = self.engines.containers(prefix)
        for container in containers:
            self.engines.delete(container)
        for server, volume in self.engines.volumes(prefix):
            self.engines.delete_volume(server, volume)
        self.records.delete(NODES + FAKE_SERVER_PREFIX + prefix)
        return [f"{len(records)} records and {len(containers)} containers were left"] if records or containers else []


def cloud_of(world: World) -> Cloud:
    """Return the scenario's installation. Raise Unknown if it is not a Persys Cloud."""
    if not isinstance(world.installation, Cloud):
        raise Unknown(f"{world.installation.profile.title} is not a Persys Cloud installation")
    return world.installation
