"""Deliberate defects for proving the suite: each word has one guarded place in the code, and none is on by default."""

from ref_common.settings import Settings

_known: set[str] = set()
_active: dict[str, str] = {}


def start(settings: Settings) -> None:
    """Switch on what the settings name."""
    _known.update(settings.words)
    _active.update(settings.sabotage)


def sabotaged(word: str) -> str | None:
    """The value of a switch that is on ("on" if it has none), else None; KeyError for a word that is not listed."""
    if word not in _known:
        raise KeyError(word)
    return _active.get(word)
