"""The key `writes_to`: the endpoints through which applications reach a store's primary."""

from __future__ import annotations

import json
import re
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import ClassVar

from pydantic import field_validator

from holdfast.profiles.stores import StoreSection

MAX_ENDPOINTS = 5  # each has a writer of its own in the observer
_ADDRESS = re.compile(r"[a-z0-9][a-z0-9.-]*(:\d{1,5})?")


@dataclass(frozen=True, slots=True)
class WriteEndpoint:
    """An endpoint through which clients write to a store.

    Without a port, `name` is what clients query to find the primary, such as "Sentinels".
    """

    name: str  # a Service, or <pod>.<Service>, or several of these with commas between them
    port: int = 0
    word: str = field(default="", compare=False)  # as written in the profile

    @property
    def is_host_list(self) -> bool:
        """Whether clients try several hosts in turn, until one accepts writes."""
        return "," in self.name

    @property
    def hosts(self) -> list[WriteEndpoint]:
        """Each host of a host list as an endpoint of its own. Any other endpoint is its only host."""
        if not self.is_host_list:
            return [self]
        return [WriteEndpoint(name, self.port, name) for name in self.name.split(",")]

    @property
    def title(self) -> str:
        """The endpoint's label in results, such as "through the Service db"."""
        if not self.port:
            return f"asking the {self.name}"
        if self.is_host_list:
            return f"through the host list {self.word or self.name}"
        noun = "the name" if "." in self.name else "the Service"
        return f"through {noun} {self.word or self.name}"


class EndpointsSection(StoreSection):
    """A store that may have several endpoints. Its `Store.write` starts a writer for each."""

    asked: ClassVar[Sequence[str]] = ()  # capitalised keywords for what clients can query to find the primary
    accepts_host_lists: ClassVar[bool] = False

    writes_to: str | list[str] = ""
    """the endpoints that applications write to. holdfast measures each one. Write a Service, also that of a pooler or
    proxy, as `<name>` or `<name>:<port>`, and one pod as <pod>.<Service>. The default is the first `service`"""

    @field_validator("writes_to", mode="before")
    @classmethod
    def _require_distinct_endpoints(cls, value: object) -> object:
        entries = value if isinstance(value, list) else []
        if invalid := [json.dumps(entry, default=str) for entry in entries if not (entry and isinstance(entry, str))]:
            raise ValueError(f"each entry must be the name of an endpoint: correct or remove {', '.join(invalid)}")
        if duplicates := [endpoint for endpoint, times in Counter(entries).items() if times > 1]:
            raise ValueError(f"name each endpoint once: {', '.join(duplicates)}")
        return value

    @field_validator("writes_to")
    @classmethod
    def _validate_endpoints(cls, value: str | list[str]) -> str | list[str]:
        """Check the syntax and number of the endpoints in `writes_to`. Return a single endpoint as a string."""
        endpoints = list(filter(None, [value] if isinstance(value, str) else value))
        for endpoint in endpoints:
            if endpoint in cls.asked:
                continue
            if cls.accepts_host_lists and "," in endpoint:
                _check_host_list(endpoint)
            elif not _is_address(endpoint):
                forms = ", ".join(["<Service>", "<Service>:<port>", "<pod>.<Service>", *cls.asked])
                raise ValueError(f'"{endpoint}" is not a valid endpoint: write one of {forms}')
        if len(endpoints) > MAX_ENDPOINTS:
            raise ValueError(f"name at most {MAX_ENDPOINTS} endpoints: those that applications use")
        return endpoints if len(endpoints) > 1 else "".join(endpoints)

    @property
    def default_endpoint(self) -> str:
        """The endpoint that is used if `writes_to` is not set: the first Service, or "" if there is none."""
        return next(iter(self.services), "")

    @property
    def write_endpoints(self) -> list[WriteEndpoint]:
        """All endpoints whose downtime is measured."""
        configured = self.writes_to or self.default_endpoint
        names = [configured] if isinstance(configured, str) else configured
        return list(dict.fromkeys(self.parse_endpoint(name) for name in names if name))

    def parse_endpoint(self, word: str) -> WriteEndpoint:
        """Parse one item of `writes_to`. A missing port is taken from the key `service`, or else from `port`."""
        if word in self.asked:
            return WriteEndpoint(word, 0, word)
        if "," in word:
            hosts = [self.parse_endpoint(host.strip()) for host in word.split(",")]
            return WriteEndpoint(",".join(host.name for host in hosts), hosts[0].port, word)
        name, _, port = word.partition(":")
        ports = self.services.get(name, frozenset({self.port}))
        default_port = self.port if self.port in ports else min(ports)
        return WriteEndpoint(name, int(port or default_port), word)


def _is_address(text: str) -> bool:
    """Return whether the text is a host name with an optional, valid port."""
    return bool(_ADDRESS.fullmatch(text)) and 0 < int(text.partition(":")[2] or 1) <= 65535


def _check_host_list(host_list: str) -> None:
    """Raise ValueError unless the list names distinct hosts that share a port."""
    hosts = [host.strip() for host in host_list.split(",")]
    for host in hosts:
        if not _is_address(host):
            raise ValueError("write each host of a host list as <pod>.<Service> or <Service>, as in db-0.db,db-1.db")
    if len(set(hosts)) < len(hosts):
        raise ValueError(f'name each host of "{host_list}" once')
    if len({host.partition(":")[2] for host in hosts}) > 1:
        raise ValueError(f'give every host of "{host_list}" the same port, or leave the ports out')
