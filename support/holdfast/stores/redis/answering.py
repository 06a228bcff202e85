"""What servers and Sentinels have in common: how they are signed in to and asked."""

from __future__ import annotations

import contextlib
from collections.abc import Mapping, Sequence
from functools import cached_property
from typing import Any

from holdfast.failover.access import Access, access_denied
from holdfast.failover.credentials import password_of, tls_of
from holdfast.observer.observer import ObserverError, RespError, ServerUnreachable
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Workload
from holdfast.stores.redis import authentication
from holdfast.stores.redis.section import RedisSection, SentinelSection

ASK_S = 3.0  # a server that is well answers in milliseconds; a paused one must not hold up the view of the others
_PLAIN_S = 1.0


class Answering(Workload):
    """A workload that speaks RESP."""

    system: Installation
    entry: RedisSection | SentinelSection
    keys = ""  # what stands before its keys in the profile

    @cached_property
    def password(self) -> str:
        """What opens it; empty when it wants none."""
        return password_of(self, self.entry.password)

    @cached_property
    def login(self) -> Mapping[str, Any]:
        """As the observer takes it."""
        return {"password": self.password, "user": self.entry.user, "tls": tls_of(self, self.entry.tls)}

    @cached_property
    def access(self) -> Access:
        """Whether its pods let the suite in."""
        return Access(self, self.entry.port, f"{self.keys}port", authentication.PLAIN.format(keys=self.keys))

    def ask(
        self, host: str, *commands: Sequence[str], port: int = 0, within: float = ASK_S, node: str | None = None
    ) -> list[Any]:
        """Commands on one connection. ObserverError: no answer; RespError: refused."""
        where = (host, port or self.entry.port, self.password)
        return self.system.observer.ask_redis(*where, commands, login=self.login, within=within, node=node)

    def silence(self, ip: str, within: float, port: int = 0) -> str:
        try:
            asked = self.ask(ip, ["PING"], port=port, within=within)
        except (ObserverError, RespError) as error:
            return self.why_silent(ip, ip, error)
        return "" if str(asked[0]).upper() in ("PONG", "TRUE") else f"answers {asked[0]!r}"

    def why_silent(self, who: str, ip: str, error: ObserverError | RespError) -> str:
        """A server's failure in words. AccessDenied: if it refuses the suite, and an error of the observer itself."""
        if isinstance(error, RespError):
            authentication.demand(self.name, who, self.keys, error, proven=self.access.proven, user=self.entry.user)
        elif not isinstance(error, ServerUnreachable):
            raise error
        elif self.entry.tls and not self.access.proven and self._speaks_plain(ip):
            raise access_denied(self.name, f"{who} speaks no TLS", f"Remove the key `{self.keys}tls` from the profile.")
        return f"does not answer: {error}"

    def _speaks_plain(self, ip: str) -> bool:
        """A plain server waits for the end of the TLS hello as if it hung."""
        try:
            with contextlib.suppress(RespError):
                self.system.observer.ask_redis(ip, self.entry.port, "", [["PING"]], within=_PLAIN_S)
        except ObserverError:
            return False
        return True


def facts_of(info: Any) -> dict[str, str]:
    """INFO as a table, whether it comes as text or was read already."""
    if isinstance(info, Mapping):
        return {str(key): _flat(value) for key, value in info.items()}
    return dict(line.split(":", 1) for line in str(info).splitlines() if ":" in line)


def _flat(value: Any) -> str:
    return ",".join(f"{key}={entry}" for key, entry in value.items()) if isinstance(value, Mapping) else str(value)


def pairs_of(answer: Any) -> dict[str, str]:
    if isinstance(answer, Mapping):
        return {str(key): str(value) for key, value in answer.items()}
    words = [str(word) for word in answer]
    return dict(zip(words[::2], words[1::2], strict=False))
