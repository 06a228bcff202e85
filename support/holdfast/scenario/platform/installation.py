"""`Installation`: the platform under test as one scenario uses it, with its workloads, stores and HTTP clients."""

from __future__ import annotations

import copy
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Any, ClassVar, Self, TypeVar, cast
from urllib.parse import urlencode, urlsplit

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.hosts import bracket_ipv6, with_port
from holdfast.base.waiting import Deadline
from holdfast.facts.redaction import REDACTOR
from holdfast.kube import Cluster, Json
from holdfast.kube.workloads import is_ready
from holdfast.observer.agent.failure import NetworkFailure
from holdfast.observer.clients.sql import SqlClient
from holdfast.observer.load import LoadPlan
from holdfast.observer.observer import HttpAnswer, Observer, require_http_answer
from holdfast.observer.placement import CONTROL_PLANE
from holdfast.platforms.base import Platform
from holdfast.platforms.instances import InstanceReader
from holdfast.profiles import model
from holdfast.profiles.rates import parse_rate
from holdfast.profiles.stores import CACHE, DATABASE
from holdfast.profiles.subject import narrow_profile
from holdfast.scenario.inspections.refusals import KUBERNETES_REJECTIONS, RejectionReason
from holdfast.scenario.platform.store_workload import StoreWorkload, workload_class_for
from holdfast.scenario.platform.workloads import Pod, Workload
from holdfast.scenario.suite import Component, ScenarioScope
from holdfast.scenario.traffic import Traffic
lazy from holdfast.observer.clients.http import (
    HttpRequest,
    HttpResponse,
    TlsChoice,
    unverified_error,
    with_request_ids,
)
lazy from holdfast.scenario.cleanup.left_data import ScenarioLeftovers
lazy from holdfast.scenario.platform.authority import WebsiteTrust
lazy from holdfast.scenario.platform.services import NamedServices, ServiceReader

RESPONSE_TIMEOUT_S = 5.0  # the timeout for one response of a pod; no promise allows longer
_INGRESS_TIMEOUT_S = 12.0  # a proxy may try several pods
_FORM_TYPE = "application/x-www-form-urlencoded"

Kind = TypeVar("Kind", bound=Component)


class Installation:
    """The platform of one profile. A system's plugin may subclass it to add what only that system knows."""

    # How the system rejects a request, by the features' words for the reason.
    reasons: ClassVar[Mapping[str, RejectionReason]] = KUBERNETES_REJECTIONS
    # The environment variable with the application's version, the page that reports it, and the readiness page.
    version_setting: ClassVar[str] = "APP_VERSION"
    version_page: ClassVar[str] = "/health/"
    ready_page: ClassVar[str] = "/health/ready/"
    # The id of the promise that the system recovers after every fault. Empty if it has no such promise.
    recovery_promise_id: ClassVar[str] = ""
    # How long the system must stay healthy before the next scenario. One good poll may fall between two bad ones.
    stable_period_s: ClassVar[float] = 5.0
    # Whether `client_errors` may run while a step measures the recovery. Not if it can close a circuit breaker.
    has_passive_health_check: ClassVar[bool] = False

    _original: Self | None = None  # set on the views that `seen_from` returns

    def __init__(self, world: ScenarioScope) -> None:
        suite = world.suite
        self.profile = narrow_profile(suite.profile, world.subject)
        self.run = suite.run
        self.namespace = self.profile.cluster.namespace
        self.subject = world.subject  # the profile's entry that the scenario is about; empty for the whole system
        self._register_clean_up = world.register
        self.left_data = ScenarioLeftovers(world)
        # Maps a noun such as "database" to the store that a step has named.
        self.store_names_by_noun: dict[str, str] = {}
        self.rate_of_step = ""  # the rate of the website's traffic, if a step has set one
        self._suite = suite
        self._observer = suite.observer

    @cached_property
    def platform(self) -> Platform:
        """Where the system runs: on Kubernetes, on Docker Compose, or behind URLs and addresses."""
        return self._suite.platform

    @cached_property
    def cluster(self) -> Cluster:
        """The client for the Kubernetes API. On any other platform it raises Skipped, which skips the scenario."""
        return self._suite.cluster

    def clean_up(self, name: str, action: Callable[[], None]) -> None:
        """Run `action` when the scenario ends. A `name` that begins with "remove" marks test data, which KEEP keeps."""
        self._register_clean_up(name, action, keepable=name.startswith("remove"))

    # Other namespaces

    def at(self, name: str) -> Self:
        """Return the installation as seen from the namespace of the profile's entry with this name."""
        return self.seen_from(self.profile.namespace_of(name))

    def seen_from(self, namespace: str) -> Self:
        """Return a view whose `namespace` is this one, and which reads Services, Secrets and ConfigMaps there.

        Each `Workload` gets the view from its own namespace as `system`, so a store need not know of any other.
        """
        original = self._original or self
        if namespace == original.namespace:
            return original
        view = copy.copy(original)
        view._original = original
        view.namespace = namespace
        view.profile = original.profile.seen_from(namespace)
        view.parts = self.platform.instances(view.profile)
        view.service_reader = ServiceReader(view.cluster, view.profile, view.parts)
        return view

    # Workloads and stores

    @cached_property
    def parts(self) -> InstanceReader:
        """The object that reads the profile's workloads and their pods from the platform."""
        return self.platform.instances(self.profile)

    @cached_property
    def service_reader(self) -> ServiceReader | NamedServices:
        """The reader of the profile's Services."""
        if not self.platform.is_kubernetes:
            return NamedServices(self.profile, self.parts)
        return ServiceReader(self.cluster, self.profile, self.parts)

    @cached_property
    def components(self) -> Sequence[Component]:
        """Everything that must be healthy: each entry of the profile, and the end-to-end check."""
        if self._original:
            return self._original.components
        components: list[Component] = []
        for name in (*self.profile.entries, *self.profile.external_stores):
            workload_class = workload_class_for(self.profile, name)
            components.append(workload_class(self.at(name), name))
        components.append(EndToEndHealth(self))
        return components

    @property
    def workloads(self) -> Sequence[Workload]:
        """The components that are workloads or stores."""
        return [component for component in self.components if isinstance(component, Workload)]

    def the(self, kind: type[Kind], name: str = "") -> Kind:
        """Look up a component of the platform, such as a workload or store, by its class and name.

        The name may be omitted if only one component has that class. Raise Unknown if none or several match.
        """
        candidates = {component.name: component for component in self.components if isinstance(component, kind)}
        if name in candidates:
            return candidates[name]
        if not name and len(candidates) == 1:
            return next(iter(candidates.values()))
        if name in self.profile.nouns and self.profile.section(name):
            store = self.store(name)  # features may call a store by its noun
            if isinstance(store, kind):
                return store

        if not candidates:
            raise Unknown(f"the profile names no {kind.__name__}")
        names = ", ".join(candidates)
        if name:
            raise Unknown(f'the profile has no {kind.__name__} "{name}"; it has {names}')
        raise Unknown(f"the profile has more than one {kind.__name__}, so the step must name one of: {names}")

    def store(self, noun: str) -> StoreWorkload:
        """Return the store that a noun such as "database" means. Raise Unknown if there is none or it is ambiguous."""
        return cast(StoreWorkload, self.the(Workload, self._store_name(noun)))

    def _store_name(self, noun: str) -> str:
        """Return the profile's name for the store that a word such as "database" refers to, or raise Unknown."""
        names = [name for name, entry in self.profile.stores.items() if entry.noun == noun]
        if not names:
            raise Unknown(f"the profile names no {noun}")
        if noun in self.store_names_by_noun:
            return self.store_names_by_noun[noun]
        used_by_website = [name for name in names if any(name in site.uses for site in self.profile.web.values())]
        if len(used_by_website) == 1:
            return used_by_website[0]
        if len(names) == 1:
            return names[0]
        if noun in names:
            return noun
        raise Unknown(f'"the {noun}" is ambiguous, because the profile has several: {", ".join(names)}')

    @property
    def database(self) -> StoreWorkload:
        """The store that features call "the database"."""
        return self.store(DATABASE)

    @property
    def cache(self) -> StoreWorkload:
        """The store that features call "the cache"."""
        return self.store(CACHE)

    @property
    def website_workloads(self) -> Sequence[str]:
        """The names of the workloads that serve the website, outermost proxy first.

        Raises Unknown if there are none.
        """
        if not self.profile.web or not self.profile.site.workloads:
            raise Unknown("the profile names no workload that serves a website (key `workloads` of the section `web`)")
        return self.profile.site.workloads

    @property
    def application(self) -> str:
        """The name of the website's innermost workload, behind any proxies."""
        return self.website_workloads[-1]

    @cached_property
    def health_checks(self) -> Mapping[str, Callable[[str, float], str]]:
        """Each workload's health check, which takes a pod's address and a timeout, and returns the error if any."""
        return {workload.name: workload.health_check_error for workload in self.workloads}

    # Clients

    @property
    def observer(self) -> Observer:
        """The observer, which is started when it is first needed."""
        return self._observer()

    @cached_property
    def trust(self) -> WebsiteTrust:
        """The object that chooses the TLS settings of requests to the website."""
        return WebsiteTrust(self)

    @cached_property
    def ingress_client(self) -> IngressClient:
        """An HTTP client that reaches the website through the Ingress, even if the site's host is its Service."""
        return IngressClient(self)

    @cached_property
    def ingress_by_node(self) -> Mapping[str, str]:
        """A map from node name to IP address, for each node with a ready ingress controller.

        If the profile sets the website's address, that address is the only entry.
        """
        site = self.profile.site
        if site.address:
            return {site.address: site.connect_address}
        if not self.platform.is_kubernetes:  # no ingress controller stands in for the URL's own host
            return {site.host: site.host}
        return ingresses_by_node(self.cluster, site.entrance)

    @property
    def ingress_addresses(self) -> list[str]:
        """The ingress addresses. A control plane node's comes first, because no node fault hits that node."""
        return list(self.ingress_by_node.values())

    @cached_property
    def website(self) -> HttpClient:
        """An in-cluster client for the website. It uses the Ingress, unless the site's host is its Service."""
        site = self.profile.site
        hostname = site.host.partition(":")[0]
        if self.platform.is_kubernetes and hostname in self.profile.entry(self.application).services:
            return self.service(self.application)
        base = f"{site.scheme}://{self.ingress_addresses[0]}"
        return HttpClient(self.observer, base, site.host, self.run, self.trust.tls_for_request)

    def service(self, part: str) -> HttpClient:
        """Return a client for a workload's first Service. Raise ValueError if the profile names none."""
        services = self.profile.entry(part).services
        if not services:
            raise ValueError(f"the profile names no Service in front of the {part}")
        name, ports = next(iter(services.items()))
        host = self.platform.host_of(self.profile.namespace_of(part), name)
        return HttpClient(self.observer, f"http://{host}:{min(ports)}", name, self.run)

    def pod_client(self, pod: Pod, part: str = "") -> PodClient:
        """Return a client for one pod of the application or the named workload, bypassing Ingress and proxies."""
        port = self.profile.entry(part or self.application).port
        return PodClient(self.observer, pod, port, self.profile.site.host, self.run)

    @property
    def sql(self) -> SqlClient:
        """A client that reads from any member of the database. Raises Unknown if that has no SQL."""
        return self.database.sql

    @property
    def direct_sql(self) -> SqlClient:
        """A client that writes to holdfast's own table in the database, and to nothing else."""
        return self.database.writer_sql

    # Settings

    def pace(self, usual: float) -> float:
        """Scale the default request rate `usual` by this run's settings, and cap it at the profile's maximum."""
        return self.cap_rate(self._suite.settings.scale_rate(usual))

    @property
    def fixed_rate(self) -> float:
        """The requests per second that a step or the profile has set for the website, or 0 if holdfast chooses.

        Raises Unknown if the profile does not allow that many.
        """
        text = self.rate_of_step or self.profile.site.rate
        if not text:
            return 0.0
        rate, most = parse_rate(text), self.profile.most_per_second
        if rate > most:
            headline = f'The rate "{text}" is more than the {most:g} requests a second that the profile allows.'
            raise Unknown(Explanation(headline, remedies=["Lower the rate, or raise `most_per_second`."]))
        return rate

    def cap_rate(self, rate: float) -> float:
        """Limit a request rate to what the profile allows."""
        return min(rate, self.profile.most_per_second)

    def secret(self, place: str) -> str:
        """Return the credential at "<secret>/<key>", and redact it from all output. Raise Unknown if it is missing."""
        if not place:
            return ""
        value = self.platform.secret(self.namespace, place)
        REDACTOR.register(value)
        return value

    def configured(self, place: str) -> str:
        """Return the setting at "<config map>/<key>". Raise Unknown if the key is missing."""
        name, _, key = place.partition("/")
        data = self.platform.settings(self.namespace, name)
        if key not in data:
            raise Unknown(f"the {self.platform.setting_noun} {place} was not found")
        return str(data[key])

    # Hooks that a system's subclass may override. By default, checks rely on what holdfast can observe by itself.

    @property
    def reader_account(self) -> model.Account | None:
        """A database account that can read the application's tables too.

        By default None: use the profile's account.
        """
        return None

    @property
    def missing_secret_effects(self) -> Mapping[str, str]:
        """A map from "<secret>/<key>" to what customers would notice if that credential were missing.

        Empty by default.
        """
        return {}

    @property
    def secret_lengths(self) -> Mapping[str, int]:
        """A map from "<secret>/<key>" to the minimum safe length of that credential. Empty by default."""
        return {}

    @property
    def responses_name_pod(self) -> bool:
        """Whether a response names the pod that served it."""
        return False

    @property
    def is_website(self) -> bool:
        """Whether the scenario tests a website. Rollouts and node maintenance then target the website's workloads."""
        return self.subject in self.profile.web

    def owns(self, name: str) -> bool:
        """Return whether the named Kubernetes object belongs to the system under test, and not to a neighbour."""
        if not self.subject and self.namespace == self.profile.home_namespace:
            return True
        entries = self.profile.entries_in(self.namespace).values()
        return any(name in entry.names or name in entry.services for entry in entries)

    def clients(self) -> ClientTimeouts:
        """Return the client timeouts that add to a failover's downtime.

        Without a website they are zero, because the only clients are holdfast's, which never wait.
        """
        if self.profile.web:
            return ClientTimeouts()
        return ClientTimeouts(deadline=0.0, pool_wait=0.0)

    def versions(self) -> Versions | None:
        """Return the deployed application version and the version that each pod reports.

        The default returns None. A platform that has a version endpoint overrides this.
        """
        return None

    def reason(self, text: str) -> RejectionReason:
        """Return the error response to expect for the step "the request is refused because <text>".

        Raise Unknown if this platform defines none for that text.
        """
        if text not in self.reasons:
            raise Unknown(f'{self.profile.title} defines no error response for "the request is refused because {text}"')
        return self.reasons[text]

    def customers(self, doing: str) -> Traffic:
        """Start test traffic that simulates a customer activity, such as "buying", at a fixed rate.

        A platform's subclass overrides this. The default raises Unknown.
        """
        raise Unknown(f"no traffic is defined in which customers of {self.profile.title} are {doing}")

    def load_plan(self, number: int) -> LoadPlan:
        """Return the plan for a load test that ramps up to `number` clients. Unless overridden, raise Unknown."""
        raise Unknown(f"no load is defined for {number} customers of {self.profile.title}")

    def client_errors(self) -> list[str]:
        """Describe the errors that clients get even though every pod is ready. By default, there is no such check."""
        return []

    def route_through_proxy(self, world: Any, service: str) -> None:
        """Route calls to a service through the fault-injecting proxy until the scenario ends.

        The default does nothing, because most platforms that use the proxy route through it permanently.
        """

    def try_write(self) -> str:
        """Try one write through the application. Return the error, or an empty string on success.

        A platform's subclass overrides this. The default writes nothing and returns an empty string.
        """
        return ""

    def find_corruption(self) -> Sequence[str]:
        """Describe any corruption in the stored data. The result is also empty if that cannot be checked."""
        return ()

    def latest_work(self) -> str:
        """Return a value that identifies the latest scheduled background job, to detect later that a newer one ran.

        The default is an empty string, for platforms without such jobs.
        """
        return ""

    def why_idle(self, name: str, pod: Pod, since: str) -> str:
        """Return why a new pod of the named workload is not working yet, or an empty string if it is.

        The default runs the pod's health check. Overrides can use `since`, which identifies the last background job
        before the pod was created.
        """
        del since
        health_check = self.health_checks[name]
        return health_check(pod.ip, RESPONSE_TIMEOUT_S)


@dataclass(frozen=True, slots=True)
class ClientTimeouts:
    """The settings of a system's own clients that add to the time of a failover, in seconds."""

    deadline: float = 10.0  # the longest that one request may spend on the database
    pool_wait: float = 2.0  # the longest wait for a connection
    start_delay: float = 0.0  # how much longer than usual a new pod takes to start


@dataclass(frozen=True, slots=True)
class Versions:
    """The deployed version, and the version that each pod reports."""

    deployed: str
    reported: Mapping[str, str]  # by pod: its version, or what is wrong with its response


class EndToEndHealth:
    """The component that checks what clients get, which may be an error even though every pod is ready."""

    name = "service for customers"

    def __init__(self, system: Installation) -> None:
        self._system = system

    def problems(self, deadline: Deadline) -> list[str]:
        """Return the errors that clients get although every pod is ready. Empty if the platform has no such check."""
        del deadline  # each request has its own timeout
        return self._system.client_errors()

    def unsettled(self, deadline: Deadline) -> list[str]:
        """Return an empty list: this check never delays a fault. The test traffic detects failing requests itself."""
        del deadline
        return []


class HttpClient:
    """An HTTP client for one address, which sends its requests from the observer. It omits empty headers."""

    def __init__(self, observer: Observer, base: str, host: str, run: str, choose_tls: TlsChoice | None = None) -> None:
        self._choose_tls = choose_tls
        self.base = base
        self.host = host
        self._observer = observer
        self._run = run

    def send(
        self, method: str, path: str, body: Any = None, headers: Any = None, within: float = RESPONSE_TIMEOUT_S
    ) -> HttpResponse:
        """Send one request with a timeout of `within` seconds. A network error gives status 0."""
        call = with_request_ids(HttpRequest(method, path, body, headers or {}), self._run, Host=self.host)
        if verified := self._send_verified([call], 1, within):
            return verified[0]
        url = self.base + path
        response = self._observer.ask_http(url, method=method, headers=call.headers, json=body, within=within)
        return _to_http_response(call, response)

    def ask(self, call: HttpRequest, within: float = RESPONSE_TIMEOUT_S) -> HttpResponse:
        """Send one prepared request."""
        return self.send(call.method, call.path, call.body, call.headers, within)

    def send_all(
        self, calls: Sequence[HttpRequest], at_once: int = 0, within: float = RESPONSE_TIMEOUT_S
    ) -> list[HttpResponse]:
        """Send each request on its own connection. `at_once` limits the concurrency, and 0 means no limit."""
        requests = [with_request_ids(call, self._run, Host=self.host) for call in calls]
        if verified := self._send_verified(requests, at_once or len(requests), within):
            return verified
        responses = self._observer.ask_http_often(self.base, requests, at_once or len(requests), within)
        return [_to_http_response(request, response) for request, response in zip(requests, responses, strict=True)]

    def _send_verified(self, calls: Sequence[HttpRequest], at_once: int, within: float) -> list[HttpResponse]:
        """Send the requests over verified TLS if they need it. Otherwise send nothing, and return an empty list."""
        contents = [[call.path, dict(call.headers), call.body] for call in calls]
        tls = self._choose_tls(self.base, contents) if self._choose_tls else {}
        if not tls:
            return []
        queries = []
        for call in calls:
            request = {"url": self.base + call.path, "method": call.method, "headers": call.headers, "json": call.body}
            queries.append({"kind": "http", **request, "tls": tls})
        responses = []
        for call, result in zip(calls, self._observer.ask_several(queries, at_once, within), strict=True):
            answer = require_http_answer(result)
            if answer.failure == NetworkFailure.UNTRUSTED:
                raise unverified_error(self.base, answer.error)
            responses.append(_to_http_response(call, answer))
        return responses

    def secure(self, port: int | None) -> None:
        """Switch to HTTPS, after the server has redirected to it."""
        host = bracket_ipv6(urlsplit(self.base).hostname or "")
        self.base = f"https://{host}:{port}" if port else f"https://{host}"


class IngressClient(HttpClient):
    """A client for the website's first ingress address, with the public host name.

    It sends from the observer too: with Docker Desktop or a managed cluster, this host cannot reach a node's address.
    """

    def __init__(self, system: Installation) -> None:
        site = system.profile.site
        base = f"{site.scheme}://{system.ingress_addresses[0]}"
        super().__init__(system.observer, base, site.host, system.run, system.trust.tls_for_request)

    def send(
        self, method: str, path: str, body: Any = None, headers: Any = None, within: float = _INGRESS_TIMEOUT_S
    ) -> HttpResponse:
        return super().send(method, path, body, headers, within)

    def send_form(self, path: str, fields: Mapping[str, str], headers: Mapping[str, str]) -> HttpResponse:
        """POST a URL-encoded form."""
        return self.send("POST", path, urlencode(fields), {"Content-Type": _FORM_TYPE, **headers})


class PodClient(HttpClient):
    """An in-cluster client for one pod."""

    def __init__(self, observer: Observer, pod: Pod, port: int, host: str, run: str) -> None:
        super().__init__(observer, f"http://{with_port(pod.ip, port)}", host, run)
        self.pod = pod


def _to_http_response(call: HttpRequest, response: HttpAnswer) -> HttpResponse:
    """Convert the observer's raw result of a request into an `HttpResponse`."""
    headers = {name.lower(): value for name, value in response.headers.items()}
    request_id = call.headers.get("X-Request-ID", "")
    return HttpResponse(
        call.method,
        call.path,
        response.status or 0,
        response.text,
        headers,
        response.duration,
        response.error or "",
        request_id,
        response.failure,
    )


def ingresses_by_node(cluster: Cluster, namespace: str) -> dict[str, str]:
    """Return the address of each node with a ready ingress controller, control plane first. Raise Unknown if none."""
    controllers = [pod for pod in cluster.list("pods", namespace) if is_ready(pod) and is_ingress_pod(pod)]
    node_names = {pod["spec"].get("nodeName") for pod in controllers}
    addresses = {}
    for node in sorted(cluster.list("nodes"), key=_control_plane_first):
        name = node["metadata"]["name"]
        if name in node_names:
            addresses[name] = bracket_ipv6(_internal_ip(node))
    if not addresses:
        raise Unknown(f'no node has a ready ingress controller (namespace "{namespace}")')
    return addresses


def is_ingress_pod(pod: Json) -> bool:
    """Return whether a pod has the hostPort 80 or 443, which marks an ingress controller of any make."""
    for container in pod["spec"]["containers"]:
        if any(port.get("hostPort") in (80, 443) for port in container.get("ports", ())):
            return True
    return False


def _control_plane_first(node: Json) -> tuple[bool, str]:
    """Return a sort key that puts control plane nodes before workers, each by name."""
    is_worker = CONTROL_PLANE not in node["metadata"].get("labels", {})
    return is_worker, node["metadata"]["name"]


def _internal_ip(node: Json) -> str:
    """Return a node's InternalIP address."""
    return next(str(entry["address"]) for entry in node["status"]["addresses"] if entry["type"] == "InternalIP")
