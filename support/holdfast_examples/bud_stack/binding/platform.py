"""One scenario's view of the platform: its people, the ways to ask it, and what the scenario has ordered there."""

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
    SqlClient,
    Unknown,
    World,
    expect,
    mask_secrets,
)
from holdfast.plugin.checks import RejectionReason
from holdfast_examples.bud_stack.binding.reasons import REASONS, UNAVAILABLE
from holdfast_examples.bud_stack.binding.records import Person, Question, Work
from holdfast_examples.bud_stack.binding.settings import Own
from holdfast_examples.bud_stack.binding.work.targets import Target
from holdfast_examples.common.binding import jwt, stores
from holdfast_examples.common.binding.doors import demand_open
from holdfast_examples.common.binding.responses import answered
from holdfast_examples.common.binding.rows import Row
from holdfast_examples.common.binding.stores import OnPostgresAndRedis

# As profiles call them.
APPLICATION, GATEWAY, CLUSTER_SERVICE = "application", "gateway", "cluster service"
SIMULATOR, MODEL_SERVICE, USAGE_SERVICE = "simulator", "model service", "usage service"
OF_APPLICATION, OF_CLUSTERS, OF_USAGE = "budapp", "budcluster", "budmetrics"  # the databases
ANSWER_S = 12.0  # seconds for one answer: longer than any that is promised
_PAGE = 100  # entries of the longest page of a list
_OF_GATEWAY = "2"  # the cache's database with keys and routes


def new_password() -> str:
    """One that keeps every rule, and is never shown."""
    made = f"Aa1-{secrets.token_hex(8)}"
    mask_secrets(made)
    return made


def bearing(token: str, asked: str, body: Any = None) -> HttpRequest:
    """A call such as "GET /users/me" with a session or a key; with none when that is empty."""
    method, path = asked.split()
    return HttpRequest(method, path, body, {"Authorization": token and f"Bearer {token}"})


class Platform(OnPostgresAndRedis):
    """The system under test as one scenario uses it."""

    reasons = {**Installation.reasons, **REASONS}  # noqa: RUF012 (as in its base)
    version_setting = "SERVICE_VERSION"
    calm_s = 0.5  # two looks: the removal of what the scenario has made follows, which takes seconds

    def __init__(self, world: World) -> None:
        super().__init__(world)
        self.world, self.begun = world, time.monotonic()
        self.people: list[Person] = []  # who have signed up; the first is "the customer"
        self.account_ids: set[str] = set()  # of those, as far as asked for; a deleted account is not listed any more
        self.targets: list[Target] = []
        self.ordered: list[Work] = []  # everything, in its order
        self.current: Sequence[Work] = ()  # "the work"
        self.workflows: set[str] = set()  # the ids of all that were begun
        self.questions: list[Question] = []
        self.meanwhile: list[Callable[[], object]] = []  # what goes on while somebody follows the work

    @cached_property
    def own(self) -> Own:
        """What the profile says of this platform alone."""
        return Own.model_validate(self.profile.own)

    @property
    def ready_page(self) -> str:  # type: ignore[override]
        """See Installation."""
        return self.profile.entry(self.application).health or "/readyz"

    def reason(self, text: str) -> RejectionReason:
        """See Installation. Without the example's codes only the status is judged."""
        known = UNAVAILABLE if text == UNAVAILABLE.text else super().reason(text)
        if self.own.refusal_codes:
            return known
        return replace(known, json_fields={}, alternatives=[replace(one, json_fields={}) for one in known.alternatives])

    @cached_property
    def mark(self) -> str:
        """With which every name begins that the scenario gives; whatever has it is removed afterwards."""
        mark = f"hf-{self.run}-{secrets.token_hex(3)}"  # six digits: no two scenarios of a run share it
        self.register_removal(mark)
        return mark

    @abstractmethod
    def register_removal(self, mark: str) -> None:
        """Remove everything with this mark in its name when the scenario ends."""

    def unique(self) -> str:
        """A name that nothing else has."""
        return f"{self.mark}-{secrets.token_hex(3)}"

    # People

    def visitor(self) -> Person:
        """Somebody who has not signed up yet."""
        return Person(f"{self.unique()}@example.com", new_password())

    def new_customer(self) -> Person:
        """Somebody who has. Raises Broken when that is refused."""
        who = self.visitor()
        expect(self.ask(self.from_anywhere("/auth/register", who.form)), answered(200), "A visitor could not sign up")
        self.people.append(who)
        return who

    @property
    def customer(self) -> Person:
        """The one of whom the scenario speaks."""
        return self.people[0] if self.people else self.new_customer()

    @cached_property
    def operator(self) -> Person:
        """The administrator of the profile."""
        return Person(self.own.operator.user, self.secret(self.own.operator.secret))

    def from_anywhere(self, path: str, body: Mapping[str, Any], address: str = "") -> HttpRequest:
        """A call whose attempts are counted: from this address, or from one that nobody else has."""
        sender = address or self.new_address()
        return HttpRequest("POST", path, body, {"X-Forwarded-For": sender, "X-Entrance-Token": self._entrance_token})

    @staticmethod
    def new_address() -> str:
        """One of those that are set aside for examples."""
        return "2001:db8::" + ":".join(secrets.token_hex(2) for _ in range(4))

    def logging_in(self, who: Person, address: str = "", **otherwise: Any) -> HttpRequest:
        """With the right password, unless something else is said."""
        return self.from_anywhere("/auth/login", {"email": who.email, "password": who.password, **otherwise}, address)

    def log_in(self, who: Person, **otherwise: Any) -> Mapping[str, Any]:
        """A new session. Raises Broken when there is none."""
        answer = self.ask(self.logging_in(who, **otherwise))
        expect(answer, answered(200), "Somebody with the right password could not log in")
        return dict(answer.json_field("token"))

    def lasting(self, access: str) -> str:
        """Access to the same session that outlasts the scenario, so that nobody has to renew it during a failure."""
        return jwt.lasting(access, self.signing_key, self.cluster.now()) if self.signing_key else access

    def by(self, who: Person, asked: str, body: Any = None) -> HttpRequest:
        """A call such as "GET /users/me" of somebody who is logged in."""
        who.access = who.access or self.lasting(self.log_in(who, remember_me=True)["access_token"])
        return bearing(who.access, asked, body)

    def id_of(self, who: Person) -> str:
        """Of the account."""
        found = str(self.do(who, "GET /users/me").json_field("user.id"))
        self.account_ids |= {found} if who in self.people else set()
        return found

    def project_of(self, who: Person) -> str:
        """The id of the first one; never that of somebody else, whatever is shown. Raises Unknown without any."""
        own, shown = self.id_of(who), (one["project"] for one in self.listed(who, "/projects/?", "projects"))
        if (first := next((one["id"] for one in shown if one["created_by"] == own), None)) is None:
            raise Unknown("a customer has no project to work with")
        return str(first)

    def new_key(self, who: Person) -> Mapping[str, Any]:
        """Id and key of a new access key for the first project."""
        wanted = {"name": self.unique(), "project_id": self.project_of(who)}
        return dict(self.do(who, "POST /credentials/", wanted).json_field("result"))

    # Ways

    def ask(self, call: HttpRequest) -> HttpResponse:
        """The application."""
        return self.ask_all([call])[0]

    def ask_all(self, calls: Sequence[HttpRequest], at_once: int = 0) -> list[HttpResponse]:
        """The application, so many at the same time, or all. No credential in an answer is ever shown."""
        answers = self.website.send_all(calls, at_once, ANSWER_S) if calls else []
        for one in answers:
            mask_secrets(one.json_field("result.key"))  # tokens are known by their form
            self.workflows |= {one.json_field("workflow_id")} - {None}
        return answers

    def do(self, who: Person, asked: str, body: Any = None) -> HttpResponse:
        """What the scenario builds on. Raises Broken when it is refused."""
        return self.surely(self.by(who, asked, body))

    def surely(self, call: HttpRequest) -> HttpResponse:
        """The same of any call."""
        answer = self.ask(call)
        expect(answer, answered(200), "The platform has refused something that it should have done")
        return answer

    def listed(self, who: Person, path: str, name: str) -> Iterator[Any]:
        """Every entry of a list, page after page; `path` ends in ? or &."""
        page = 0
        while entries := self.do(who, f"GET {path}limit={_PAGE}&page={(page := page + 1)}").json_field(name):
            yield from entries
            if len(entries) < _PAGE:
                return

    def accounts(self) -> list[Mapping[str, Any]]:
        """Those of the scenario that are not deleted, as the operator sees them."""
        shown = self.listed(self.operator, f"/users/?email={self.mark}&search=true&", "users")
        return [one for one in shown if self.mark in one["email"].lower() and one["status"] != "deleted"]

    def everywhere(self, part: str, calls: Sequence[HttpRequest]) -> list[HttpResponse]:
        """Each call at each instance of a part. Raises Unknown when none is ready."""
        if not (pods := self.parts.ready_pods(part)):
            raise Unknown(f"no instance of the {part} is ready")
        return [answer for pod in pods for answer in self.instance(pod, part).send_all(calls, 1, ANSWER_S)]

    def inside(self, part: str) -> HttpClient:
        """To a service as the other services reach it."""
        proxy = self.profile.fault_proxy
        if proxy is None or part not in proxy.routes:
            return self.service(part)
        base = f"http://{proxy.service}.{self.namespace}:{proxy.routes[part]}"
        return HttpClient(self.observer, base, proxy.service, self.run)

    def as_service(self, call: HttpRequest) -> HttpRequest:
        """The same with the credential of the services."""
        demand_open(self.profile, "internal_routes")
        return replace(call, headers={**call.headers, "X-App-Api-Token": self.secret(self.own.service_token)})

    # Stores

    def rows(self, statement: str, *values: Any, database: str = OF_APPLICATION) -> list[Row]:
        """What a database says."""
        demand_open(self.profile, "platform_tables")
        reader = stores.sql_client(self, *self._reader_login, database)
        return reader.ask(self.database.leader_address, statement, values)

    def meddler(self, database: str) -> SqlClient:
        """May hold locks there."""
        demand_open(self.profile, "platform_tables", "fault_account")
        assert self.own.fault_account is not None
        account = self.own.fault_account
        return stores.sql_client(self, account.user, self.secret(account.secret), database)

    def in_cache(self, *commands: Sequence[str]) -> list[Any]:
        """What the cache answers. Raises ObserverError when it does not."""
        entry = self.cache.entry
        host = f"{next(iter(entry.services))}.{self.namespace}"
        return self.observer.ask_redis(host, entry.port, self.cache.password, commands)

    def of_gateway(self, pattern: str) -> Mapping[str, str]:
        """The keys or routes that the gateway finds in the cache under such names."""
        names = self.in_cache(["SELECT", _OF_GATEWAY], ["KEYS", pattern])[1]
        values = self.in_cache(["SELECT", _OF_GATEWAY], ["MGET", *names])[1] if names else []
        return {name: value for name, value in zip(names, values, strict=True) if value}

    @cached_property
    def _reader_login(self) -> tuple[str, str]:
        account = self.profile.section("database")[self.database.name].account
        return account.user, self.secret(account.secret)

    @cached_property
    def _entrance_token(self) -> str:
        return self.secret(self.own.entrance_token)

    @cached_property
    def signing_key(self) -> str:
        """The private key of the sessions; empty where the suite has it not."""
        return self.secret(self.own.signing_key)


def platform_of(world: World) -> Platform:
    """The platform as this scenario uses it."""
    if not isinstance(world.installation, Platform):
        raise Unknown(f"{world.installation.profile.title} is no platform for models")
    return world.installation
