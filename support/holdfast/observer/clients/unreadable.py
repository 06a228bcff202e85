"""A placeholder for a response body that could not be decoded or was too long."""

from __future__ import annotations

from typing import NoReturn, cast

from holdfast.base.errors import Unknown


class UnreadableText:
    """A placeholder that raises Unknown on every use. It is not a `str`, because `re` would search that silently."""

    def __init__(self, reason: str) -> None:
        self._reason = reason

    def __repr__(self) -> str:
        return f"<{self._reason}>"

    def _raise_unknown(self, *_: object) -> NoReturn:
        """Make the result inconclusive, because a check has tried to use a response body that could not be read."""
        raise Unknown(self._reason)

    def __getattr__(self, name: str) -> NoReturn:
        if name.startswith("_"):  # `copy` and pytest look for their hooks
            raise AttributeError(name)
        self._raise_unknown()

    __str__ = __len__ = __contains__ = __getitem__ = __eq__ = __hash__ = __add__ = __radd__ = _raise_unknown


def unreadable_body(reason: str) -> str:
    """Return a stand-in for a response's `text`. Using it raises Unknown, which makes the result inconclusive."""
    return cast("str", UnreadableText(reason))
