"""Limits for the writers that a store starts.

Each store builds its own probe plans, and plugins do too. So the limits are set around the call of `write`, and every
plan that is created during that call picks them up.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass
from typing import Any

_LIGHT_RATE = 2.0  # writes a second
_LIGHT_TIMEOUT_S = 5.0  # to connect, and again to get a confirmation


@dataclass(frozen=True, slots=True)
class WriterLimits:
    """`connections` caps the writes in flight, with 0 for no cap. `light` is for a writer that only detects uptime."""

    connections: int = 0
    light: bool = False

    def apply_to(self, spec: dict[str, Any]) -> dict[str, Any]:
        """Return a probe's settings, unchanged unless `light` is set.

        A light probe only checks that a data store is up. It gets at most two writes per second, and fixed timeouts.
        """
        if not self.light:
            return spec
        timeouts = {"connect_s": _LIGHT_TIMEOUT_S, "statement_s": _LIGHT_TIMEOUT_S, "within": 2 * _LIGHT_TIMEOUT_S}
        return {**spec, **timeouts, "rate": min(spec["rate"], _LIGHT_RATE)}


_CURRENT: ContextVar[WriterLimits] = ContextVar("writer_limits")


def current_limits() -> WriterLimits:
    """Return the connection and rate limits of the enclosing `limit_writers` block. Outside one, there are none."""
    return _CURRENT.get(WriterLimits())


@contextmanager
def limit_writers(*, connections: int = 0, light: bool = False) -> Iterator[None]:
    """Limit the test writes of every probe plan that is created inside the block.

    `connections` caps the concurrent writes. `light` lowers each probe to at most two writes per second, enough to see
    whether a data store is up. An argument left at its default inherits the value of an enclosing block, if any.
    """
    outer = current_limits()
    token = _CURRENT.set(WriterLimits(connections or outer.connections, light or outer.light))
    try:
        yield
    finally:
        _CURRENT.reset(token)
