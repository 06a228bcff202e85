"""Switches for deliberate defects, which prove that holdfast's scenarios can fail.

Each switch is checked at one place in the code, and all are off by default.
"""

from ref_common.settings import Settings

_known: set[str] = set()
_active: dict[str, str] = {}


def start(settings: Settings) -> None:
    """Activate the deliberate defects that the SABOTAGE setting lists."""
    _known.update(settings.words)
    _active.update(settings.sabotage)


def sabotaged(switch: str) -> str | None:
    """Return the value of a sabotage switch ("on" if it has no value), or None if it is off.

    Raises KeyError if the system does not define the switch.
    """
    if switch not in _known:
        raise KeyError(switch)
    return _active.get(switch)
