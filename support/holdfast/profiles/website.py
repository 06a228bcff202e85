"""The section `web` of a profile: a website as its customers reach it, and what they have confirmed there."""

from __future__ import annotations

import contextlib
import json
import re
from collections.abc import Mapping
from typing import Any
from urllib.parse import urlsplit

from pydantic import Field, TypeAdapter, ValidationError, field_validator, model_validator

from holdfast.base import hosts
from holdfast.observer.agent.journeys import exact
from holdfast.profiles import sentences
from holdfast.profiles.actions import Action, Sentences
from holdfast.profiles.background import Background
from holdfast.profiles.section import Section
from holdfast.profiles.values import NameOrEmpty

_WRITES = "writes something"
_DONE = (200, 201, 202, 204)  # statuses that acknowledge a write


class Write(Section):
    """How a customer has something confirmed, and how it is found again. `{id}` stands for a new name each time."""

    method: str = Field(default="POST", pattern=r"^[A-Z]+$")
    """how it is sent"""
    path: str = Field(pattern=r"^/")
    """where it is sent, such as /notes"""
    body: dict[str, Any] = {}
    """what is sent, as JSON, such as {text: "{id}"}"""
    id: str = ""
    """where the answer names what was confirmed, such as order.id; empty: it is called as it was sent, {id}"""
    read: str = Field(pattern=r"^/")
    """the page that shows it again, such as /notes/{id}, or a list of everything, such as /notes"""
    remove: str = Field(default="", pattern=r"^(/.*)?$")
    """the page at which DELETE removes it when the test is over, such as /notes/{id}; empty: it stays"""

    @model_validator(mode="after")
    def _can_be_known_again(self) -> Write:
        if not self.id and "{id}" not in f"{self.path} {self.body}":
            raise ValueError("nothing that is written could be known again: put {id} into path or body, or say id")
        if self.id and "{id}" not in self.read:
            raise ValueError("read must have {id} in it where the website gives the names")
        return self

    @property
    def actions(self) -> dict[str, Action]:
        """The actions of which this is the short form."""

        def templated(text: str, name: str = "id") -> str:
            """Only {id} stands for something here."""
            return f"{{{name}}}".join(one.replace("{", "{brace}") for one in text.split("{id}"))

        def at(verb: str, path: str) -> dict[str, Any]:
            """A name that the website has given is not escaped: it may have slashes."""
            page = {"values": {"page": templated(path, "given")}, verb: "{page}"}
            return page if self.id else {verb: templated(path)}

        write: dict[str, Any] = {"post": templated(self.path), "method": self.method, "expect": {"status": [*_DONE]}}
        write |= {
            "text": templated(exact.dumps(json.loads(json.dumps(self.body, default=str)))),
            "values": {"brace": "{"},
        }
        write |= {"headers": {"Content-Type": "application/json"}, "confirmed_by": "finds it again"}
        if self.id:
            keys = (json.dumps(key).replace("{", r"\u007b") for key in self.id.split("."))
            write["keep"] = {"given": "$" + "".join(f"[{key}]" for key in keys)}
        found = {_WRITES: write, "finds it again": at("get", self.read) | {"expect": {"status": 200}}}
        if self.remove:
            write["undone_by"], found["removes it"] = "removes it", at("delete", self.remove)
        return {name: Action.model_validate(one) for name, one in found.items()}


class Journey(Section):
    """What a typical customer does in the shipped promises; each a sentence of an action, or a list of them."""

    first: Sentences = []
    """what is done once, such as: signs in"""
    again: Sentences = Field(min_length=1)
    """what is done again and again while something is broken, such as: buys 1 ring"""


class Web(Section):
    """A website as its customers reach it."""

    url: str = Field(pattern=r"^https?://[^/]+$")
    """its public address without a path, such as http://www.example.org; a name without a dot is a Service"""
    address: str = ""
    """the address behind that name, such as a load balancer; empty: a node with a ready ingress controller pod"""
    from_outside: bool | str = False
    """true: also ask for the page from the machine that runs holdfast, through a load balancer; or the URL for that"""
    entrance: NameOrEmpty = "projectcontour"
    """the namespace of the ingress controller, if it listens on host ports"""
    page: str = Field(default="/", pattern=r"^/")
    """the page that customers look at, such as /start"""
    contains: str = ""
    """words that this page has when it is the right one"""
    status: int = Field(default=200, ge=200, le=499)
    """the status with which that page is answered, such as 401 for an API"""
    authority: str = ""
    """a private certificate authority that its customers trust: <Secret or ConfigMap>/<key>, such as site-tls/ca.crt"""
    verify: bool | None = None
    """whether actions verify the certificates of all hosts; by default only the website's, if `authority` is named"""
    write: Write | None = None
    """the short form of a journey of one write without sign-in"""
    actions: dict[str, Action] = {}
    """what its customers do, each by the words that a feature has for it, such as `buys {pieces} ring(s)`"""
    journey: Journey | None = None
    """which of these actions are the traffic of the shipped promises about confirmed things and about its stores"""
    background: Background | None = None
    """the jobs that it accepts, and the workers that do them"""
    uses: list[str] = []
    """the names of the databases, caches and queues of this profile that it depends on"""
    workloads: list[str] = []
    """the names of the workloads that serve it, from the Ingress inwards"""

    @field_validator("url", mode="before")
    @classmethod
    def _as_a_browser_shows_it(cls, url: object) -> object:
        return url.removesuffix("/") if isinstance(url, str) else url

    @field_validator("url")
    @classmethod
    def _has_a_host(cls, url: str) -> str:
        parts = urlsplit(url)  # raises ValueError for brackets that do not match, and so does a port that is no number
        if parts.port == 0 or not parts.hostname:
            raise ValueError("write a host and, if need be, a port, such as https://www.example.org:8443")
        return url

    @field_validator("from_outside", mode="before")
    @classmethod
    def _is_a_switch_or_url(cls, value: object) -> object:
        if isinstance(value, bool | str):
            with contextlib.suppress(ValidationError):
                return TypeAdapter(bool).validate_python(value)
        if not (isinstance(value, str) and re.fullmatch(r"https?://[^/@?#\s]+/?", value)):
            raise ValueError("write true, or a URL without a path and a password, such as https://www.example.org")
        url = cls._has_a_host(value.removesuffix("/"))
        name = urlsplit(url).hostname or ""
        if not ("." in name or name == "localhost" or hosts.is_address(name)):
            raise ValueError(f"{name} has no dot, so it is a Service, which only pods reach: write the public URL")
        return url

    @model_validator(mode="after")
    def _is_reached_from_outside(self) -> Web:
        if self.from_outside is True and self.service:
            raise ValueError("url is a Service, which only pods reach: give from_outside the website's public URL")
        return self

    _cookies_fit = field_validator("actions")(sentences.with_raw_cookies)

    @field_validator("authority")
    @classmethod
    def _is_a_place(cls, place: str) -> str:
        if place and not re.fullmatch(r"[a-z0-9][a-z0-9.-]*/[\w.-]+", place, re.ASCII):
            raise ValueError("write <Secret or ConfigMap>/<key>, such as site-tls/ca.crt, not a file or a certificate")
        return place

    @model_validator(mode="after")
    def _authority_is_used(self) -> Web:
        if self.authority and not self.https_address:
            raise ValueError("authority is named, but url does not begin with https://")
        return self

    @model_validator(mode="after")
    def _actions_fit(self) -> Web:
        if self.write and self.journey:
            raise ValueError("write is the short form of a journey: keep one of the two")
        if found := sentences.mistakes(
            self.actions, [*self.journey.first, *self.journey.again] if self.journey else ()
        ):
            raise ValueError("; ".join(found))
        if self.background and (found := self.background.mistakes(self.actions)):
            raise ValueError("; ".join(found))
        return self

    @property
    def usual(self) -> tuple[Mapping[str, Action], Journey] | None:
        """The journey of the shipped promises with its actions, also where `write` stands for them."""
        if self.write:
            return self.write.actions, Journey(again=[_WRITES])
        return (self.actions, self.journey) if self.journey else None

    @property
    def has_write(self) -> bool:
        """Whether that journey has something confirmed."""
        if not (usual := self.usual):
            return False
        named = filter(None, (sentences.said(one, usual[0]) for one in usual[1].again))
        return any(action.confirmed_by for one in named for action in sentences.within(usual[0], one.name))

    @property
    def has_sign_in(self) -> bool:
        """Whether its journey has an action that is marked as the sign-in."""
        told = (*self.journey.first, *self.journey.again) if self.journey else ()
        named = filter(None, (sentences.said(one, self.actions) for one in told))
        return any(action.sign_in for one in named for action in sentences.within(self.actions, one.name))

    @property
    def has_job(self) -> bool:
        return bool(self.background and self.background.job)

    @property
    def https_address(self) -> bool:
        return self.scheme == "https"

    @property
    def hostname(self) -> str:
        """The name without its port, as certificates and Ingresses have it."""
        return urlsplit(self.url).hostname or ""

    @property
    def scheme(self) -> str:
        return self.url.partition("://")[0]

    @property
    def host(self) -> str:
        """The name by which customers ask for it."""
        return self.url.partition("://")[2]

    @property
    def service(self) -> str:
        """The Service that clients call, as a name without a dot is one; empty where they use the Ingress."""
        name = self.host.partition(":")[0]
        return "" if "." in name or self.is_address else name

    @property
    def is_address(self) -> bool:
        """Whether its host is an IP address."""
        return hosts.is_address(self.hostname)

    def seen_from_outside(self) -> tuple[str, Web]:
        """Where the machine that runs holdfast connects, and this website under the name by which it asks."""
        if isinstance(self.from_outside, bool):
            return f"{self.scheme}://{hosts.bracketed(self.address) or self.host}", self
        there = self.model_copy(update={"url": self.from_outside})
        nameless = (there.is_address or there.hostname == "localhost") and not self.service
        return there.url, self.model_copy(update={"url": f"{there.scheme}://{self.host}"}) if nameless else there
