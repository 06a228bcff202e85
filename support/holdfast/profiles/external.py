"""The key `external` of a store: its address outside the cluster."""

from __future__ import annotations

import contextlib
import ipaddress
import re
from typing import Annotated

from pydantic import AfterValidator, Field

from holdfast.base.hosts import with_port
from holdfast.profiles.section import Section

_LABEL = r"[a-z0-9_]([a-z0-9_-]{0,61}[a-z0-9])?"


def normalise_host(text: str) -> str:
    """Validate a DNS name or IP address and return its canonical spelling, so that opt-ins can be matched to it.

    The error never repeats the value, which may be a URL with a password.
    """
    with contextlib.suppress(ValueError):
        return str(ipaddress.ip_address(text))
    if len(text) > 253 or not re.fullmatch(rf"{_LABEL}(\.{_LABEL})*\.?", text.lower()):
        raise ValueError("write one DNS name or IP address, without a scheme, an account or a port")
    return text.lower()


Host = Annotated[str, AfterValidator(normalise_host)]


class External(Section):
    """The address of a store outside the cluster, such as a managed cloud database."""

    host: Host
    """the host name by which applications reach the primary. Pods in any namespace must be able to resolve it. For
    PostgreSQL, holdfast does not try a second address of that name if the first does not respond"""
    port: int = Field(0, ge=0, le=65535)
    """the port, if it is not the default port of this kind of store"""
    restart_is_failover: bool = False
    """whether the provider's standby takes over the primary's disk and address, as on Cloud SQL. Such a failover looks
    like a restart, which otherwise does not count as one"""

    def __str__(self) -> str:
        return with_port(self.host, self.port)
