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
        """Return a probe's spec with the rate and the timeouts of a light writer, if this is one."""
        if not self.light:
            return spec
        timeouts = {"connect_s": _LIGHT_TIMEOUT_S, "statement_s": _LIGHT_TIMEOUT_S, "within": 2 * _LIGHT_TIMEOUT_S}
        return {**spec, **timeouts, "rate": min(spec["rate"], _LIGHT_RATE)}


_CURRENT: ContextVar[WriterLimits] = ContextVar("writer_limits")


def current_limits() -> WriterLimits:
    """Return the limits for a plan that is created now."""
    return _CURRENT.get(WriterLimits())


@contextmanager
def limit_writers(*, connections: int = 0, light: bool = False) -> Iterator[None]:
    """Apply these limits, and those of an enclosing block, to the plans that are created in the block."""
    outer = current_limits()
    token = _CURRENT.set(WriterLimits(connections or outer.connections, light or outer.light))
    try:
        yield
    finally:
        _CURRENT.reset(token)
