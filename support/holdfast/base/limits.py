"""Technical timeouts by name, with one scale factor.

None of them is a promise: promised limits are in the features, and are never scaled.
"""

from __future__ import annotations

import os
from dataclasses import dataclass, fields

from holdfast.base.settings import patience_from


@dataclass(frozen=True, slots=True)
class Limits:
    """Timeouts in seconds. HOLDFAST_PATIENCE multiplies them for a slow host."""

    connect: float = 15.0  # one API call, with DNS, a proxy, TLS, a cloud's token review and the pauses after a 429
    observer_ready: float = 240.0  # first install: the nodes pull the image, about 400 MB
    at_rest: float = 15.0  # until labels and streams have settled after whatever came before
    steady: float = 3.0  # for which it must stay so: labels that two writers set in turn change every two seconds
    command: float = 15.0  # one command in a container; a management command starts the application first
    warm_up: float = 60.0  # until the probes have confirmed the writes that a verdict needs
    settle: float = 60.0  # until the probes have confirmed as many writes after the fault
    fault_effect: float = 60.0  # until an injected fault is seen to have taken effect
    rejoin: float = 120.0  # until a returned member streams again, after a rewind or clone
    journal: float = 30.0  # until the lines of a finished run are read back

    def scaled(self, factor: float) -> Limits:
        """The same table with every value multiplied."""
        return Limits(**{field.name: getattr(self, field.name) * factor for field in fields(self)})

    def lines(self) -> list[str]:
        """One line per limit, for the start of a run and the report's environment page."""
        return [f"{field.name} {getattr(self, field.name):g} s" for field in fields(self)]


def patiently(seconds: float) -> float:
    """Scales a timeout outside of a run, as in `holdfast up`. Raises Refusal for an invalid HOLDFAST_PATIENCE."""
    return seconds * patience_from(os.environ)


def api_call_s() -> float:
    """The timeout of a call to an API server that has answered before. HOLDFAST_PATIENCE only lengthens it."""
    return max(Limits().connect, patiently(Limits().connect))
