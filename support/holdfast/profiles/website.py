"""The section `web` of a profile: how customers reach a website, and what they do there."""

from __future__ import annotations

import base64
import contextlib
import json
import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any
from urllib.parse import unquote, urlsplit

from pydantic import (
    Field,
    ModelWrapValidatorHandler,
    PrivateAttr,
    TypeAdapter,
    ValidationError,
    field_validator,
    model_validator,
)

from holdfast.base import hosts
from holdfast.observer.agent.journeys import exact
from holdfast.profiles import sentences
from holdfast.profiles.actions import Action, ActionPhrases
from holdfast.profiles.background import Background
from holdfast.profiles.external import Host
from holdfast.profiles.rates import parse_rate
from holdfast.profiles.section import Section
from holdfast.profiles.values import KUBERNETES, REMOTE, VALIDATED_PLATFORM, NameOrEmpty, validate_secret_key

_WRITE_ACTION = "writes something"
_SUCCESS_STATUSES = (200, 201, 202, 204)  # statuses that acknowledge a write


class Write(Section):
    """A request that creates a record, and how to read it back. `{id}` is replaced by a new unique id each time."""

    method: str = Field(default="POST", pattern=r"^[A-Z]+$")
    """the HTTP method"""
    path: str = Field(pattern=r"^/")
    """the path of the request, such as /notes"""
    body: dict[str, Any] = {}
    """the JSON request body, such as {text: "{id}"}"""
    id: str = ""
    """the field of the response that has the server's id for the record, such as order.id. By default, the record's id
    is the {id} that was sent"""
    read: str = Field(pattern=r"^/")
    """the page that shows the record, such as /notes/{id}, or that lists all records, such as /notes"""
    remove: str = Field(default="", pattern=r"^(/.*)?$")
    """the path at which DELETE removes the record after the test, such as /notes/{id}. Without it, the records stay,
    which needs `allow.test_data`"""

    @model_validator(mode="after")
    def _require_id(self) -> Write:
        """Require an id by which each written record can be found again."""
        if not self.id and "{id}" not in f"{self.path} {self.body}":
            raise ValueError("written records could not be identified: put {id} into `path` or `body`, or set `id`")
        if self.id and "{id}" not in self.read:
            raise ValueError("`read` must contain {id} when the website assigns the ids")
        return self

    @property
    def actions(self) -> dict[str, Action]:
        """The write, read and delete actions that this shorthand expands to."""

        def to_template(text: str, name: str = "id") -> str:
            """Rename the placeholder `{id}` to `name`, and escape all other braces."""
            return f"{{{name}}}".join(part.replace("{", "{brace}") for part in text.split("{id}"))

        def request_for(verb: str, path: str) -> dict[str, Any]:
            """Return the action keys that request a record.

            A server-assigned id may have slashes, so it is not escaped.
            """
            page = {"values": {"page": to_template(path, "given")}, verb: "{page}"}
            return page if self.id else {verb: to_template(path)}

        write: dict[str, Any] = {
            "post": to_template(self.path),
            "method": self.method,
            "expect": {"status": [*_SUCCESS_STATUSES]},
        }
        write |= {
            "text": to_template(exact.dumps(json.loads(json.dumps(self.body, default=str)))),
            "values": {"brace": "{"},
        }
        write |= {"headers": {"Content-Type": "application/json"}, "confirmed_by": "finds it again"}
        if self.id:
            keys = (json.dumps(key).replace("{", r"\u007b") for key in self.id.split("."))
            write["keep"] = {"given": "$" + "".join(f"[{key}]" for key in keys)}
        actions = {_WRITE_ACTION: write, "finds it again": request_for("get", self.read) | {"expect": {"status": 200}}}
        if self.remove:
            write["undone_by"], actions["removes it"] = "removes it", request_for("delete", self.remove)
        return {name: Action.model_validate(fields) for name, fields in actions.items()}


class Journey(Section):
    """The actions of a typical customer, which the shipped scenarios use as traffic. Each key takes one or a list."""

    first: ActionPhrases = []
    """actions to perform once at the start, such as `signs in`"""
    again: ActionPhrases = Field(min_length=1)
    """actions to repeat throughout a fault, such as `buys 1 ring`"""


class Web(Section):
    """A website or HTTP API, as its customers reach it."""

    url: str = Field(pattern=r"^https?://[^/]+$")
    """the public URL without a path, such as http://www.example.org. A host name without a dot is taken as a Service.
    A `user:password@` in it is sent as basic authentication with each request for `page`"""
    address: str = ""
    """the address to connect to for that URL, such as a load balancer. Without a port, it has that of `url`. The
    default is a node with a ready ingress controller"""
    from_outside: bool | str = False
    """whether to also request the page from the machine that runs holdfast, through a load balancer. Write true, or the
    URL to use for that"""
    entrance: NameOrEmpty = "projectcontour"
    """the namespace of the ingress controller, if it listens on host ports"""
    page: str = Field(default="/", pattern=r"^/")
    """the path of the page to request, such as /start"""
    contains: str = ""
    """text that the page must contain"""
    status: int = Field(default=200, ge=200, le=499)
    """the expected status code of that page, such as 401 for an API"""
    authority: str = ""
    """the private certificate authority that customers trust, as <Secret or ConfigMap>/<key>, such as
    site-tls/ca.crt"""
    verify: bool | dict[Host, bool] | None = None
    """whether to verify TLS. By default, credentials go to a host outside the cluster only over verified TLS. `false`
    opts out for the website, and {sso.example.org: false} for that host. With `true`, actions verify every host"""
    write: Write | None = None
    """a shorthand for a journey with a single write and no sign-in"""
    actions: dict[str, Action] = {}
    """what customers can do, each named as it is written in a step, such as `buys {pieces} ring(s)`"""
    journey: Journey | None = None
    """the actions that the shipped scenarios use as traffic, to test for lost writes and store failures"""
    client: str = ""
    """the one of the profile's `clients` that the shipped scenarios use in place of a journey"""
    rate: str = ""
    """how often to request the page or repeat the journey: "once a second", "30 times a minute", or "20 users", who
    each act once a second. holdfast then keeps exactly that rate. By default, it adapts the rate to the website"""
    background: Background | None = None
    """its background jobs and their workers"""
    uses: list[str] = []
    """what the website depends on: stores and workloads of this profile by name, and other services as host:port or a
    URL"""
    independent_page: str = Field(default="", pattern=r"^(/.*)?$")
    """a page that must return 200 while a workload or an address in `uses` is slow or down. Without it, `page` must
    keep working"""
    workloads: list[str] = []
    """the names of the workloads that serve the website, in order from the Ingress to the application"""

    _login: str = PrivateAttr("")
    _client_is_read_back: bool = PrivateAttr(False)  # set by the profile

    @model_validator(mode="wrap")
    @classmethod
    def _take_login_from_url(cls, body: Any, validate: ModelWrapValidatorHandler[Web]) -> Web:
        """Keep `user:password@` apart from the URL, which messages quote."""
        url = body.get("url") if isinstance(body, dict) else None
        match = re.fullmatch(r"(https?://)([^/]*)@([^/@]*/?)", url) if isinstance(url, str) else None
        if not match:
            return validate(body)
        site = validate({**body, "url": match[1] + match[3]})
        user, _, password = match[2].partition(":")
        site._login = f"{unquote(user)}:{unquote(password)}"
        return site

    @field_validator("url", mode="before")
    @classmethod
    def _strip_trailing_slash(cls, url: object) -> object:
        return url.removesuffix("/") if isinstance(url, str) else url

    @field_validator("url")
    @classmethod
    def _validate_host_and_port(cls, url: str) -> str:
        try:
            parts = urlsplit(url)
            is_valid = parts.port != 0 and parts.hostname and not re.search(r"[\s?#]", url)
        except ValueError:  # its message would quote a password that looks like a port
            is_valid = False
        if not is_valid:
            raise ValueError("write a host and, if need be, a port, such as https://www.example.org:8443")
        return url

    @field_validator("rate", mode="before")
    @classmethod
    def _validate_rate(cls, rate: object) -> object:
        if rate != "":
            parse_rate(str(rate))
        return rate

    @field_validator("from_outside", mode="before")
    @classmethod
    def _parse_from_outside(cls, value: object) -> object:
        """Parse `from_outside` as a boolean, or as a base URL that is reachable from outside the cluster."""
        if isinstance(value, bool | str):
            with contextlib.suppress(ValidationError):
                return TypeAdapter(bool).validate_python(value)
        if not (isinstance(value, str) and re.fullmatch(r"https?://[^/@?#\s]+/?", value)):
            raise ValueError("write true, or a URL without a path and a password, such as https://www.example.org")
        url = cls._validate_host_and_port(value.removesuffix("/"))
        name = urlsplit(url).hostname or ""
        if not ("." in name or name == "localhost" or hosts.is_ip_address(name)):
            raise ValueError(f"{name} has no dot, so it is a Service, which only pods reach: write the public URL")
        return url

    @model_validator(mode="after")
    def _require_public_url(self) -> Web:
        """Reject `from_outside: true` if the website's URL is a cluster-internal Service."""
        if self.from_outside and VALIDATED_PLATFORM.get() == REMOTE:
            raise ValueError(
                "without `cluster` or `compose`, all requests come from this machine: leave out from_outside"
            )
        if self.from_outside is True and self.service:
            raise ValueError("url is a Service, which only pods reach: give from_outside the website's public URL")
        return self

    _mark_raw_cookies = field_validator("actions")(sentences.with_raw_cookies)

    @field_validator("authority")
    @classmethod
    def _validate_authority(cls, reference: str) -> str:
        """Require the certificate authority to be given as `<Secret or ConfigMap>/<key>`."""
        if VALIDATED_PLATFORM.get() != KUBERNETES:
            return validate_secret_key(reference)
        if reference and not re.fullmatch(r"[a-z0-9][a-z0-9.-]*/[\w.-]+", reference, re.ASCII):
            raise ValueError("write <Secret or ConfigMap>/<key>, such as site-tls/ca.crt, not a file or a certificate")
        return reference

    @model_validator(mode="after")
    def _require_https_for_authority(self) -> Web:
        if self.authority and not self.https_address:
            raise ValueError("`authority` is set, but `url` does not begin with https://")
        return self

    @model_validator(mode="after")
    def _validate_actions(self) -> Web:
        if self.write and self.journey:
            raise ValueError("write is the short form of a journey: keep one of the two")
        if self.client and (self.write or self.journey):
            raise ValueError("`client` takes the place of `journey` and `write`: keep one of them")
        journey = [*self.journey.first, *self.journey.again] if self.journey else []
        if errors := sentences.mistakes(self.actions, journey):
            raise ValueError("; ".join(errors))
        if self.background and (errors := self.background.mistakes(self.actions)):
            raise ValueError("; ".join(errors))
        return self

    @property
    def default_journey(self) -> tuple[Mapping[str, Action], Journey] | None:
        """The actions and the journey that the shipped scenarios use, from `journey` or `write`, or else None."""
        if self.write:
            return self.write.actions, Journey(again=[_WRITE_ACTION])
        return (self.actions, self.journey) if self.journey else None

    @property
    def has_write(self) -> bool:
        """Whether the journey or the client repeats a write that can be read back."""
        if not (default := self.default_journey):
            return self._client_is_read_back
        actions, journey = default
        return any(action.confirmed_by for action in _actions_in(journey.again, actions))

    @property
    def has_sign_in(self) -> bool:
        """Whether its journey has an action that is marked as the sign-in."""
        phrases = (*self.journey.first, *self.journey.again) if self.journey else ()
        return any(action.sign_in for action in _actions_in(phrases, self.actions))

    @property
    def has_job(self) -> bool:
        """Whether the profile names an action that starts a background job."""
        return bool(self.background and self.background.job)

    @property
    def login(self) -> Mapping[str, str]:
        """The header for the `user:password@` of the URL. Empty if it has none."""
        return {"Authorization": f"Basic {base64.b64encode(self._login.encode()).decode()}"} if self._login else {}

    @property
    def secrets(self) -> list[str]:
        """What must be masked of that login. A user name without a password is a token."""
        user, _, password = self._login.partition(":")
        return [self._login, password or user] if self._login else []

    @property
    def https_address(self) -> bool:
        """Whether the website's URL uses HTTPS."""
        return self.scheme == "https"

    @property
    def hostname(self) -> str:
        """The URL's host name without the port, as in certificates and Ingresses."""
        return urlsplit(self.url).hostname or ""

    @property
    def scheme(self) -> str:
        return self.url.partition("://")[0]

    @property
    def host(self) -> str:
        """The URL's host, including the port if it has one."""
        return self.url.partition("://")[2]

    @property
    def connect_address(self) -> str:
        """`address` with the port of `url` unless it has its own, or "" if it is not set."""
        return hosts.with_default_port(self.address, urlsplit(self.url).port) if self.address else ""

    def verifies(self, hostname: str) -> bool | None:
        """Return what `verify` says about a host, or None if the default applies to it."""
        if isinstance(self.verify, dict):
            return self.verify.get(hostname)
        return self.verify if self.verify or hostname == self.hostname else None

    @property
    def service(self) -> str:
        """The Service that the URL names if its host has no dot, and otherwise ""."""
        name = self.host.partition(":")[0]
        return "" if "." in name or self.is_address else name

    @property
    def is_address(self) -> bool:
        """Whether its host is an IP address."""
        return hosts.is_ip_address(self.hostname)

    def seen_from_outside(self) -> tuple[str, Web]:
        """Return the base URL to connect to from outside the cluster, and the website whose host name to request."""
        if isinstance(self.from_outside, bool):
            return f"{self.scheme}://{self.connect_address or self.host}", self
        public = self.model_copy(update={"url": self.from_outside})
        if (public.is_address or public.hostname == "localhost") and not self.service:
            # An IP address or a forwarded port: the ingress still routes by the website's own host name.
            return public.url, self.model_copy(update={"url": f"{public.scheme}://{self.host}"})
        return public.url, public


def _actions_in(phrases: Iterable[str], actions: Mapping[str, Action]) -> Iterator[Action]:
    """Yield the actions that a journey's phrases refer to, including their nested steps."""
    for phrase in phrases:
        if match := sentences.match_action(phrase, actions):
            yield from sentences.walk_action(actions, match.name)
