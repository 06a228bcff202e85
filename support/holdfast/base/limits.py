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
    at_rest: float = 15.0  # until labels and streams have settled after an earlier change
    steady: float = 3.0  # how long a state must last to count: two competing writers flip a label every two seconds
    command: float = 15.0  # one command in a container; a management command starts the application first
    warm_up: float = 60.0  # until the probes have confirmed the writes that a verdict needs
    settle: float = 60.0  # until the probes have confirmed as many writes after the fault
    fault_effect: float = 60.0  # until an injected fault is seen to have taken effect
    rejoin: float = 120.0  # until a returned member streams again, after a rewind or clone
    journal: float = 30.0  # until the journal of a finished observer run has been read

    def scaled(self, factor: float) -> Limits:
        """Return a copy with every timeout multiplied by the factor."""
        return Limits(**{field.name: getattr(self, field.name) * factor for field in fields(self)})

    def lines(self) -> list[str]:
        """Return one line of text per timeout, for the start of a run and the report's environment page."""
        return [f"{field.name} {getattr(self, field.name):g} s" for field in fields(self)]


def scale_timeout(seconds: float) -> float:
    """Multiply a timeout by HOLDFAST_PATIENCE, for use outside a run. Raises Refusal if that variable is invalid."""
    return seconds * patience_from(os.environ)


def extend_timeout(seconds: float) -> float:
    """Lengthen a timeout by HOLDFAST_PATIENCE. A factor below 1 does not shorten it."""
    return max(seconds, scale_timeout(seconds))


def api_timeout_s() -> float:
    """Return the timeout in seconds for a Kubernetes API call. HOLDFAST_PATIENCE can only lengthen it."""
    return extend_timeout(Limits().connect)
