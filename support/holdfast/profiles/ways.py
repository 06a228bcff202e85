"""The ways by which applications reach a store's primary, as a profile names them."""

from __future__ import annotations

import json
import re
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import ClassVar

from pydantic import field_validator

from holdfast.profiles.stores import StoreSection

MOST_WAYS = 5  # each has a writer of its own in the observer
_ADDRESS = re.compile(r"[a-z0-9][a-z0-9.-]*(:\d{1,5})?")


@dataclass(frozen=True, slots=True)
class Way:
    """One way in. Without a port, `name` is no host but whom clients ask for the primary, such as "Sentinels"."""

    name: str  # a Service, or <pod>.<Service>, or several of these with commas between them
    port: int = 0
    word: str = field(default="", compare=False)  # as the profile says it

    @property
    def is_host_list(self) -> bool:
        """Whether clients try several hosts in turn, until one accepts writes."""
        return "," in self.name

    @property
    def hosts(self) -> list[Way]:
        """Each host of a host list as an endpoint of its own. Any other endpoint is its only host."""
        if not self.is_host_list:
            return [self]
        return [Way(name, self.port, name) for name in self.name.split(",")]

    @property
    def title(self) -> str:
        """What results call the writes on it."""
        if not self.port:
            return f"asking the {self.name}"
        if self.is_host_list:
            return f"through the host list {self.word or self.name}"
        return f"through {'the name' if '.' in self.name else 'the Service'} {self.word or self.name}"


class WaysSection(StoreSection):
    """A store that may have several ways in. Its `Store.write` starts a writer on each: see `stores.writers`."""

    asked: ClassVar[Sequence[str]] = ()  # whom clients can ask for the primary, each with a capital letter
    accepts_host_lists: ClassVar[bool] = False

    writes_to: str | list[str] = ""
    """every way by which applications write, each of which is measured: a Service, also a pooler's or a proxy's, as
    `<name>` or `<name>:<port>`, or <pod>.<Service>; empty: the first `service`"""

    @field_validator("writes_to", mode="before")
    @classmethod
    def _are_distinct_words(cls, named: object) -> object:
        entries = named if isinstance(named, list) else []
        if wrong := [json.dumps(one, default=str) for one in entries if not (one and isinstance(one, str))]:
            raise ValueError(f"each entry must be the name of a way in: correct or remove {', '.join(wrong)}")
        if twice := [word for word, times in Counter(entries).items() if times > 1]:
            raise ValueError(f"name each way once: {', '.join(twice)}")
        return named

    @field_validator("writes_to")
    @classmethod
    def _are_ways(cls, named: str | list[str]) -> str | list[str]:
        words = list(filter(None, [named] if isinstance(named, str) else named))
        for word in (one for one in words if one not in cls.asked):
            if cls.accepts_host_lists and "," in word:
                _check_host_list(word)
            elif not _is_address(word):
                forms = ", ".join(["<Service>", "<Service>:<port>", "<pod>.<Service>", *cls.asked])
                raise ValueError(f'"{word}" is no way in: write one of {forms}')
        if len(words) > MOST_WAYS:
            raise ValueError(f"name at most {MOST_WAYS} ways in: those that applications use")
        return words if len(words) > 1 else "".join(words)

    @property
    def usual_way(self) -> str:
        """The only way where `writes_to` names none; empty when there is none."""
        return next(iter(self.services), "")

    @property
    def ways(self) -> list[Way]:
        """All that are measured."""
        named = self.writes_to or self.usual_way
        return list(dict.fromkeys(map(self.way, filter(None, [named] if isinstance(named, str) else named))))

    def way(self, word: str) -> Way:
        """What a word of `writes_to` means. A Service has the port that `service` gives it, or else the members'."""
        if word in self.asked:
            return Way(word, 0, word)
        if "," in word:
            hosts = [self.way(host.strip()) for host in word.split(",")]
            return Way(",".join(host.name for host in hosts), hosts[0].port, word)
        name, _, port = word.partition(":")
        ports = self.services.get(name, frozenset({self.port}))
        return Way(name, int(port or (self.port if self.port in ports else min(ports))), word)


def _is_address(word: str) -> bool:
    return bool(_ADDRESS.fullmatch(word)) and 0 < int(word.partition(":")[2] or 1) <= 65535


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
