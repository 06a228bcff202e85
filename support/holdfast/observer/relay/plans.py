"""Adapts the JSON plan of a running probe run for the observer that takes over."""

from __future__ import annotations

import copy
from collections.abc import Mapping

from holdfast.observer.agent.journeys.sign_in import Grant, apply_grant
from holdfast.observer.plan import Spec

_UNCONFIRMED_S = 15.0  # if the response to its start is lost, nobody prolongs the run, and it ends after this time


def continuation_of(plan: Spec, rates: Mapping[str, float], attempts_made: int, grant: Grant | None) -> Spec:
    """Return a plan that continues at these rates, with the credentials of the newest sign-in.

    It has no slow start of its own. The rates are the result of the first one, and a slow start waits for responses,
    so it could not time an outage.
    """
    continued: Spec = copy.deepcopy(plan) | {"slow_start": False, "deadline_s": _UNCONFIRMED_S}
    if plan["most"]:
        continued["most"] = max(1, plan["most"] - attempts_made)
    for probe in continued["probes"]:
        probe["rate"] = rates.get(probe["name"], probe["rate"])
        if grant and probe["kind"] == "journey":
            session = probe["session"]
            apply_grant(grant, session["values"], session["cookies"], session["headers"])
            session["grant"] = grant
    return continued


def rerouted(probe: Spec, old_base: str, new_base: str) -> Spec:
    """Return a probe's settings with another address for the website, such as "http://10.0.0.2"."""
    if probe["kind"] == "journey" and probe["site"]["base"] == old_base:
        return probe | {"site": probe["site"] | {"base": new_base}}
    if "urls" in probe:
        return probe | {"urls": [url.replace(f"{old_base}/", f"{new_base}/", 1) for url in probe["urls"]]}
    return probe
