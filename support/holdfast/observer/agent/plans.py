"""Reads and validates the plan of a probe run."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from math import inf
from typing import Any

from .probes import Probe
from .ramp import Ramp

NAME = re.compile(r"^[a-z0-9-]{1,60}$")  # of runs, ledgers and probes: part of file names and of stored notes
LONGEST_RUN_S = 1800.0  # a forgotten run must not load the system for a night


def validate(probes: Sequence[Probe], seconds: float) -> None:
    """Raise ValueError unless the probes have valid, distinct names and the duration is allowed."""
    names = [probe.name for probe in probes]
    if not names or len(set(names)) != len(names) or not all(NAME.match(name) for name in names):
        raise ValueError(f"the probes need names of their own in small letters, digits and hyphens: {names}")
    if not 0 < seconds <= LONGEST_RUN_S:
        raise ValueError(f"a run may last {LONGEST_RUN_S:g} s, not {seconds:g} s")


def polling_seconds(plan: Mapping[str, Any]) -> dict[str, float]:
    """Return, for each probe, the seconds for which the actions of its journey may poll."""
    seconds = {}
    for spec in plan["probes"]:
        seconds[spec["name"]] = float(sum(step.get("wait_s", 0) for step in spec.get("steps", ())))
    return seconds


def ramp_for(plan: Mapping[str, Any], rates: Mapping[str, float]) -> Ramp:
    """Return the ramp of a plan. It is finished already if the plan has no slow start."""
    sending_s = {spec["name"]: float(spec.get("sending_s", 0.0)) for spec in plan["probes"]}
    guarded = {name: rate for name, rate in rates.items() if name not in plan.get("unguarded", ())}
    ramp = Ramp(guarded, sending_s, plan.get("connections") or inf)
    if not plan.get("slow_start"):
        ramp.finish()
    return ramp
