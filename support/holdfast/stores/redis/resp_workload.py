"""The base class that logs in to Redis servers and Sentinels and sends them commands, and parsers for the replies."""

from __future__ import annotations

import contextlib
from collections.abc import Mapping, Sequence
from functools import cached_property
from typing import Any

from holdfast.plugin.store import (
    Access,
    Installation,
    ObserverError,
    RespError,
    ServerUnreachable,
    Workload,
    access_denied,
    password_of,
    tls_of,
)
from holdfast.stores.redis.section import RedisSection, SentinelSection
lazy from holdfast.stores.redis import authentication

QUERY_TIMEOUT_S = 3.0  # a healthy server responds in milliseconds, and a paused one must not delay the others
_PLAINTEXT_TIMEOUT_S = 1.0


class RespWorkload(Workload):
    """A workload whose pods speak RESP, the Redis protocol."""

    system: Installation
    entry: RedisSection | SentinelSection
    profile_key_prefix = ""  # the prefix of this workload's keys in the profile, such as "sentinel."

    @cached_property
    def password(self) -> str:
        """The password to log in with, or an empty string if none is required."""
        return password_of(self, self.entry.password)

    @cached_property
    def login(self) -> Mapping[str, Any]:
        """The user, password and TLS settings, in the format that the observer expects."""
        return {"password": self.password, "user": self.entry.user, "tls": tls_of(self, self.entry.tls)}

    @cached_property
    def access(self) -> Access:
        """The checker that distinguishes pods that are down from pods that block holdfast's connections."""
        return Access(
            self,
            self.entry.port,
            f"{self.profile_key_prefix}port",
            authentication.TLS_REMEDY.format(keys=self.profile_key_prefix),
        )

    def send_commands(
        self,
        host: str,
        *commands: Sequence[str],
        port: int = 0,
        within: float = QUERY_TIMEOUT_S,
        node: str | None = None,
    ) -> list[Any]:
        """Send commands from the observer over one connection, and return their replies.

        Raise ObserverError if the server does not respond in `within` seconds, and RespError for an error reply.
        """
        return self.system.observer.ask_redis(
            host, port or self.entry.port, self.password, commands, login=self.login, within=within, node=node
        )

    def health_check_error(self, ip: str, within: float, port: int = 0) -> str:
        """Send PING, and return a description of the failure, or an empty string if the reply is PONG."""
        try:
            replies = self.send_commands(ip, ["PING"], port=port, within=within)
        except (ObserverError, RespError) as error:
            return self.describe_query_error(ip, ip, error)
        return "" if str(replies[0]).upper() in ("PONG", "TRUE") else f"replies to PING with {replies[0]!r}"

    def describe_query_error(self, server_name: str, ip: str, error: ObserverError | RespError) -> str:
        """Describe a failed query, as a phrase that follows the server's name.

        Raise AccessDenied if the error shows that the profile's login or TLS settings are wrong. Re-raise an error of
        the observer itself.
        """
        if isinstance(error, RespError):
            authentication.raise_if_access_denied(
                self.name,
                server_name,
                self.profile_key_prefix,
                error,
                has_responded=self.access.proven,
                user=self.entry.user,
            )
        elif not isinstance(error, ServerUnreachable):
            raise error
        elif self.entry.tls and not self.access.proven and self._responds_without_tls(ip):
            remedy = f"Remove `{self.profile_key_prefix}tls` from the profile."
            raise access_denied(self.name, f"{server_name} does not use TLS", remedy)
        return f"does not respond: {error}"

    def _responds_without_tls(self, ip: str) -> bool:
        """Return whether the server responds without TLS. To a TLS client, such a server seems to hang."""
        try:
            with contextlib.suppress(RespError):
                self.system.observer.ask_redis(ip, self.entry.port, "", [["PING"]], within=_PLAINTEXT_TIMEOUT_S)
        except ObserverError:
            return False
        return True


def parse_info(info: Any) -> dict[str, str]:
    """Parse an INFO reply into a dict of strings. The reply may be raw text or an already parsed mapping."""
    if isinstance(info, Mapping):
        return {str(key): _format_info_value(value) for key, value in info.items()}
    return dict(line.split(":", 1) for line in str(info).splitlines() if ":" in line)


def _format_info_value(value: Any) -> str:
    """Format a parsed INFO value as Redis prints it, with a nested mapping as `key=value,key=value`."""
    return ",".join(f"{key}={entry}" for key, entry in value.items()) if isinstance(value, Mapping) else str(value)


def parse_pairs(reply: Any) -> dict[str, str]:
    """Convert a reply of alternating names and values, such as that of CONFIG GET, into a dict of strings."""
    if isinstance(reply, Mapping):
        return {str(key): str(value) for key, value in reply.items()}
    items = [str(item) for item in reply]
    return dict(zip(items[::2], items[1::2], strict=False))
