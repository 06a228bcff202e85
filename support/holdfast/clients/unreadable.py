"""Stands for the text of an answer that came, but could not be decoded or was too long."""

from __future__ import annotations

from typing import NoReturn, cast

from holdfast.base.errors import Unknown


class UnreadableText:
    """Every use raises Unknown. It is no `str`, in which `re` would search without asking it."""

    def __init__(self, why: str) -> None:
        self._why = why

    def __repr__(self) -> str:
        return f"<{self._why}>"

    def _unknown(self, *_: object) -> NoReturn:
        raise Unknown(self._why)

    def __getattr__(self, name: str) -> NoReturn:
        if name.startswith("_"):  # `copy` and pytest look for their hooks
            raise AttributeError(name)
        self._unknown()

    __str__ = __len__ = __contains__ = __getitem__ = __eq__ = __hash__ = __add__ = __radd__ = _unknown


def unreadable(why: str) -> str:
    """For an answer's `text`: a step that needs only its status and headers goes on."""
    return cast("str", UnreadableText(why))
