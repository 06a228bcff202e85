"""One scenario's access to bud-stack: its users, the HTTP, SQL and Redis clients, and the workflows that it
started.
"""

from __future__ import annotations

import secrets
import time
from abc import abstractmethod
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from functools import cached_property
from typing import Any

from holdfast import (
    HttpClient,
    HttpRequest,
    HttpResponse,
    Installation,
    Skipped,
    SqlClient,
    Unknown,
    World,
    expect,
    mask_secrets,
)
from holdfast.plugin.checks import RejectionReason
from holdfast_examples.bud_stack.binding.reasons import NO_SESSION, REASONS, UNAVAILABLE
from holdfast_examples.bud_stack.binding.records import Inference, Person, Workflow
from holdfast_examples.bud_stack.binding.settings import Own
from holdfast_examples.bud_stack.binding.work.targets import TargetCluster
from holdfast_examples.common.binding import jwt, stores
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.common.binding.responses import has_http_status
from holdfast_examples.common.binding.rows import Row
from holdfast_examples.common.binding.stores import OnPostgresAndRedis

# The workloads' names in a profile.
APPLICATION, GATEWAY, CLUSTER_SERVICE = "application", "gateway", "cluster service"
SIMULATOR, MODEL_SERVICE, USAGE_SERVICE = "simulator", "model service", "usage service"
APPLICATION_DB, CLUSTERS_DB, USAGE_DB = "budapp", "budcluster", "budmetrics"  # the databases
REQUEST_TIMEOUT_S = 12.0  # the request timeout: longer than any promised response time
_WRONG_CREDENTIALS = ("Incorrect email or password", "This email is not registered")
_PAGE_SIZE = 100  # the API's maximum
_GATEWAY_REDIS_DB = "2"  # holds the API keys and routes


def new_password() -> str:
    """Return a random password that meets the platform's rules, and mask it in all output."""
    password = f"Aa1-{secrets.token_hex(8)}"
    mask_secrets(password)
    return password


def bearer_request(token: str, route: str, body: Any = None) -> HttpRequest:
    """Build a request for a route such as "GET /users/me", with this bearer token unless it is empty."""
    method, path = route.split()
    return HttpRequest(method, path, body, {"Authorization": f"Bearer {token}" if token else ""})


class Platform(OnPostgresAndRedis):
    """The bud-stack installation under test, with everything that one scenario has created on it."""

    reasons = {**Installation.reasons, **REASONS}  # noqa: RUF012 (as in its base)
    version_setting = "SERVICE_VERSION"
    stable_period_s = 0.5  # two polls suffice, because the removal of the test data follows and takes seconds

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self.world = world
        self.scenario_started_at = time.monotonic()
        self.people: list[Person] = []  # everyone who has signed up; the first is "the customer"
        self.targets: list[TargetCluster] = []
        self.submitted_workflows: list[Workflow] = []  # all submitted workflows, the oldest first
        self.current_workflows: Sequence[Workflow] = ()  # what steps call "the workflow"
        self.workflow_ids: set[str] = set()  # the ids of all workflows, submitted or not
        self.inferences: list[Inference] = []
        self.poll_callbacks: list[Callable[[], object]] = []  # called each time that the workflows' progress is polled

    @cached_property
    def own(self) -> Own:
        """The bud-stack settings under the profile's key `own`."""
        return Own.model_validate(self.profile.own)

    @property
    def ready_page(self) -> str:  # type: ignore[override]
        """The path of the application's readiness probe."""
        return self.profile.entry(self.application).health or "/readyz"

    def reason(self, text: str) -> RejectionReason:
        """Return the expected error response for a reason in a feature, such as "the name is taken".

        Without `own.refusal_codes`, only the HTTP status is checked.
        """
        reason = UNAVAILABLE if text == UNAVAILABLE.text else super().reason(text)
        if self.own.refusal_codes:
            return reason
        alternatives = [replace(alternative, json_fields={}) for alternative in reason.alternatives]
        # The published platform responds with 400 if a service is down, and to the session of a deleted account.
        if reason.status == 503 or text == NO_SESSION.text:
            alternatives.append(RejectionReason(reason.text, 400, {}))
        return replace(reason, json_fields={}, alternatives=alternatives)

    @cached_property
    def name_prefix(self) -> str:
        """The prefix of every name that this scenario creates. Everything that has it is removed afterwards."""
        mark = f"hf-{self.run}-{secrets.token_hex(3)}"  # six digits: no two scenarios of a run share it
        self.register_removal(mark)
        return mark

    @abstractmethod
    def register_removal(self, mark: str) -> None:
        """Remove everything with this mark in its name when the scenario ends."""

    def unique_name(self) -> str:
        """Return a new unique name that starts with the scenario's prefix."""
        return f"{self.name_prefix}-{secrets.token_hex(3)}"

    # People

    def new_visitor(self) -> Person:
        """Return a person with a unique email address, who has not signed up yet."""
        return Person(f"{self.unique_name()}@example.com", new_password())

    def new_customer(self) -> Person:
        """Sign up a new person. Raise Broken if the platform rejects the sign-up."""
        person = self.new_visitor()
        expect(
            self.send(self.rate_limited_request("/auth/register", person.form)),
            has_http_status(200),
            "A visitor could not sign up",
        )
        self.people.append(person)
        return person

    @property
    def customer(self) -> Person:
        """The person whom the steps call "the customer", signed up on first use."""
        return self.people[0] if self.people else self.new_customer()

    @cached_property
    def operator(self) -> Person:
        """The administrator whose credentials the profile gives."""
        return Person(self.own.operator.user, self.secret(self.own.operator.secret))

    def rate_limited_request(self, path: str, body: Mapping[str, Any], address: str = "") -> HttpRequest:
        """Build a POST to a rate-limited route, with `address` or else a unique IP address in X-Forwarded-For."""
        sender = address or self.new_address()
        return HttpRequest("POST", path, body, {"X-Forwarded-For": sender, "X-Entrance-Token": self._entrance_token})

    @staticmethod
    def new_address() -> str:
        """Return a random IPv6 address from the range that is reserved for documentation."""
        return "2001:db8::" + ":".join(secrets.token_hex(2) for _ in range(4))

    def login_request(self, person: Person, address: str = "", **overrides: Any) -> HttpRequest:
        """Build this person's login request.

        `address` is the client IP, and `overrides` replace fields of the body.
        """
        return self.rate_limited_request(
            "/auth/login", {"email": person.email, "password": person.password, **overrides}, address
        )

    def log_in(self, person: Person, **overrides: Any) -> Mapping[str, Any]:
        """Log in, and return the new session's tokens.

        Raise Broken if the login fails, or Unknown if the platform rejects the account that the profile gives.
        """
        response = self.send(self.login_request(person, **overrides))
        # The published platform responds with 400 to wrong credentials, but also to failures of its own.
        is_rejected = response.status == 401 or any(text in response.text for text in _WRONG_CREDENTIALS)
        if is_rejected and person.email == self.own.operator.user:
            raise Unknown(f"holdfast cannot log in as {person.email}: check `own.operator` in the profile. {response}")
        expect(response, has_http_status(200), "Somebody with the right password could not log in")
        return dict(response.json_field("token"))

    def extend_token(self, access_token: str) -> str:
        """Re-sign an access token so that it outlasts the scenario, and needs no refresh during a fault.

        If the profile has no signing key, return the token unchanged.
        """
        return (
            jwt.extended_token(access_token, self.signing_key, self.platform.now())
            if self.signing_key
            else access_token
        )

    def request_as(self, person: Person, route: str, body: Any = None) -> HttpRequest:
        """Build a request for a route such as "GET /users/me" with this person's token, logging in first if needed."""
        person.access_token = person.access_token or self.extend_token(
            self.log_in(person, remember_me=True)["access_token"]
        )
        return bearer_request(person.access_token, route, body)

    def account_id_of(self, person: Person) -> str:
        """Fetch the id of this person's account."""
        return str(self.call_as(person, "GET /users/me").json_field("user.id"))

    def project_id_of(self, person: Person) -> str:
        """Return the id of the first project that this person has created. Raise Unknown if there is none."""
        account_id = self.account_id_of(person)
        for entry in self.paginate(person, "/projects/?", "projects"):
            if entry["project"]["created_by"] == account_id:  # a faulty platform may list other people's projects
                return str(entry["project"]["id"])
        raise Unknown("the customer has no project, but the scenario needs one")

    def new_key(self, person: Person) -> Mapping[str, Any]:
        """Create an API key for this person's first project.

        The result has the fields `id`, `key` and `project_id`.
        """
        body = {"name": self.unique_name(), "project_id": self.project_id_of(person)}
        return self.create_credential(person, "POST /credentials/", body)

    def create_credential(self, person: Person, route: str, body: Mapping[str, Any]) -> Mapping[str, Any]:
        """Create an API key or a provider's credential, and return its fields. Raise Broken if that fails."""
        response = self.send(self.request_as(person, route, body))
        expect(response, has_http_status(200, 201), "A valid request to the platform failed")
        return dict(response.json_field("result"))

    # HTTP

    def send(self, request: HttpRequest) -> HttpResponse:
        """Send one request to the application."""
        return self.send_all([request])[0]

    def send_all(self, requests: Sequence[HttpRequest], concurrency: int = 0) -> list[HttpResponse]:
        """Send requests to the application, `concurrency` at a time, or all at once if that is 0.

        API keys in the responses are masked in all output, and workflow ids are remembered for the clean-up.
        """
        responses = self.website.send_all(requests, concurrency, REQUEST_TIMEOUT_S) if requests else []
        for response in responses:
            mask_secrets(response.json_field("result.key"))  # JWTs are masked anyway, by their pattern
            if (workflow_id := response.json_field("workflow_id")) is not None:
                self.workflow_ids.add(workflow_id)
        return responses

    def call_as(self, person: Person, route: str, body: Any = None) -> HttpResponse:
        """Call a route such as "GET /users/me" as this person. Raise Broken unless the status is 200."""
        return self.send_or_fail(self.request_as(person, route, body))

    def send_or_fail(self, request: HttpRequest) -> HttpResponse:
        """Send a request to the application. Raise Broken unless the status is 200."""
        response = self.send(request)
        expect(response, has_http_status(200), "A valid request to the platform failed")
        return response

    def paginate(self, person: Person, path: str, field: str) -> Iterator[Any]:
        """Yield the entries of the JSON list `field` from all pages of `path`, which must end in "?" or "&"."""
        page = 1
        while entries := self.call_as(person, f"GET {path}limit={_PAGE_SIZE}&page={page}").json_field(field):
            yield from entries
            if len(entries) < _PAGE_SIZE:
                return
            page += 1

    def accounts(self) -> list[Mapping[str, Any]]:
        """Return the scenario's accounts that are not deleted, as the API lists them for the operator."""
        users = self.paginate(self.operator, f"/users/?email={self.name_prefix}&search=true&", "users")
        return [user for user in users if self.name_prefix in user["email"].lower() and user["status"] != "deleted"]

    def models(self) -> list[Mapping[str, Any]]:
        """Return the models that the scenario has added to the catalogue, as the API lists them."""
        entries = self.paginate(
            self.operator, f"/models/?table_source=model&name={self.name_prefix}&search=true&", "models"
        )
        return [entry["model"] for entry in entries if self.name_prefix in entry["model"]["name"]]

    def endpoints(self, project_id: str) -> list[Mapping[str, Any]]:
        """Return the deployed models of a project, as the API lists them."""
        return list(self.paginate(self.operator, f"/endpoints/?project_id={project_id}&", "endpoints"))

    def require_service(self, workload: str) -> None:
        """Raise Skipped if the profile leaves out this service, as it may for a partial installation."""
        if workload not in self.profile.section("workloads"):
            raise Skipped(f'needs the {workload}, but the profile has no "{workload}" under `workloads`')

    def send_to_every_pod(self, workload: str, requests: Sequence[HttpRequest]) -> list[HttpResponse]:
        """Send each request directly to each ready pod of a workload. Raise Unknown if no pod is ready."""
        if not (pods := self.parts.ready_pods(workload)):
            raise Unknown(f"no pod of the {workload} is ready")
        responses: list[HttpResponse] = []
        for pod in pods:
            responses += self.pod_client(pod, workload).send_all(requests, 1, REQUEST_TIMEOUT_S)
        return responses

    def internal_client(self, workload: str) -> HttpClient:
        """Return a client that reaches a service as the other services do: through the fault proxy, if
        there is one.
        """
        proxy = self.profile.fault_proxy
        if proxy is None or workload not in proxy.routes:
            return self.service(workload)
        base = f"http://{self.platform.host_of(self.namespace, proxy.service)}:{proxy.routes[workload]}"
        return HttpClient(self.observer, base, proxy.service, self.run)

    def with_service_token(self, request: HttpRequest) -> HttpRequest:
        """Return a copy of the request with the token that the services use to authenticate to each other."""
        require_capabilities(self.profile, "internal_routes")
        return replace(request, headers={**request.headers, "X-App-Api-Token": self.secret(self.own.service_token)})

    # Stores

    def rows(self, statement: str, *values: Any, database: str = APPLICATION_DB) -> list[Row]:
        """Return the rows of an SQL query that needs the example's tables or columns."""
        require_capabilities(self.profile, "platform_tables")
        return self.published_rows(statement, *values, database=database)

    def published_rows(self, statement: str, *values: Any, database: str = APPLICATION_DB) -> list[Row]:
        """Return the rows of an SQL query that the published platform's database can run too."""
        reader = stores.sql_client(self, *self._reader_login, database)
        return reader.ask(self.database.primary_address, statement, values)

    def fault_sql_client(self, database: str) -> SqlClient:
        """Return an SQL client for `own.fault_account`, which may hold locks and expire API keys."""
        require_capabilities(self.profile, "platform_tables", "fault_account")
        assert self.own.fault_account is not None
        account = self.own.fault_account
        return stores.sql_client(self, account.user, self.secret(account.secret), database)

    def run_redis(self, *commands: Sequence[str]) -> list[Any]:
        """Run Redis commands, and return their replies. Raise ObserverError if Redis does not respond."""
        entry = self.cache.entry
        host = self.platform.host_of(self.namespace, next(iter(entry.services)))
        return self.observer.ask_redis(host, entry.port, self.cache.password, commands)

    def gateway_entries(self, pattern: str) -> Mapping[str, str]:
        """Return the gateway's API keys and routes from Redis, as key -> JSON text, for keys that match the
        pattern.
        """
        names = self.run_redis(["SELECT", _GATEWAY_REDIS_DB], ["KEYS", pattern])[1]
        values = self.run_redis(["SELECT", _GATEWAY_REDIS_DB], ["MGET", *names])[1] if names else []
        return {name: value for name, value in zip(names, values, strict=True) if value}

    @cached_property
    def _reader_login(self) -> tuple[str, str]:
        """The user name and password of the profile's database account."""
        account = self.profile.section("database")[self.database.name].account
        return account.user, self.secret(account.secret)

    @cached_property
    def _entrance_token(self) -> str:
        """The token that makes the application trust X-Forwarded-For, as it does from an ingress."""
        return self.secret(self.own.entrance_token)

    @cached_property
    def signing_key(self) -> str:
        """The private key that signs session tokens, or "" if the profile does not give it."""
        return self.secret(self.own.signing_key)


def platform_of(world: World) -> Platform:
    """Return the scenario's bud-stack installation. Raise Unknown if the profile describes another system."""
    if not isinstance(world.installation, Platform):
        raise Unknown(f"this step needs bud-stack, but the profile describes {world.installation.profile.title}")
    return world.installation
