"""How long test data with a time to live is kept. A watch needs it for longer than a scenario does."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar

from holdfast.observer.agent.ledger_ids import KEY_TTL_S

_LONG_TTL_S = 4 * 3600
_TTL_S = ContextVar("time to live", default=KEY_TTL_S)


def key_ttl_s() -> int:
    """Return the time to live for the keys of a writer that starts now."""
    return _TTL_S.get()


@contextmanager
def long_lived_keys() -> Iterator[None]:
    """Give the writers that start in this block keys that last for hours."""
    token = _TTL_S.set(_LONG_TTL_S)
    try:
        yield
    finally:
        _TTL_S.reset(token)
