"""Names and values as they stand in a sentence."""

from __future__ import annotations

from collections.abc import Collection, Mapping

# A profile's word for a workload is one of these, a phrase, or else the name of its Deployment or StatefulSet.
_NOUNS = {
    *("agent", "api", "app", "application", "backend", "broker", "cache", "database", "frontend", "gateway"),
    *("monolith", "proxy", "queue", "scheduler", "server", "service", "site", "store", "website", "worker"),
}


def the(word: str, article: str = "the") -> str:
    """A profile's word for a workload, with an article unless it is a proper name."""
    return f"{article} {word}" if " " in word or word in _NOUNS else word


def format_value(value: object) -> str:
    """Format a value for a message, without Python's brackets and quotes: `["a", "b"]` becomes `a, b`."""
    if isinstance(value, Mapping):
        parts = [f"{key}: {_nested(one)}" for key, one in value.items()]
    elif _is_several(value):
        assert isinstance(value, Collection)
        parts = [_nested(one) for one in value]
    else:
        return "none" if value is None else str(value)
    return ", ".join(sorted(parts) if isinstance(value, set | frozenset) else parts) or "none"


def _is_several(value: object) -> bool:
    return isinstance(value, Collection) and not isinstance(value, str | bytes)


def _nested(value: object) -> str:
    return f"({format_value(value)})" if _is_several(value) else format_value(value)
