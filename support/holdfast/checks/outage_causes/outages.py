"""Finds the periods in which a scenario's requests failed or hung. Times are on the runner's clock."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast.scenario.traffic import Traffic
from holdfast.verdicts.attempts import Attempt
from holdfast.verdicts.gaps import find_success_gaps
from holdfast.verdicts.interruptions import find_interruptions


@dataclass(frozen=True, slots=True)
class OutagePeriod:
    """One outage, however short."""

    start: float
    end: float
    failures: Sequence[Attempt]  # empty if requests only hung

    @property
    def seconds(self) -> float:
        return self.end - self.start

    def overlaps(self, start: float, end: float) -> bool:
        return self.start <= end and start <= self.end


def find_outages(traffic: Traffic, since: float) -> list[OutagePeriod]:
    """Return the outages since a moment, the longest first. This fetches nothing from the observer."""
    offset = traffic.run.to_suite_time(0.0)
    probes = traffic.judged_probes
    recorded = [traffic.as_client_sees(attempt) for attempt in traffic.running_probes.recorded_attempts()]
    attempts = [attempt for attempt in recorded if attempt.probe in probes]
    gaps = {
        probe: find_success_gaps([each for each in attempts if each.probe == probe], since - offset, only_notable=True)
        for probe in probes
    }
    failed = [attempt for attempt in attempts if not attempt.ok]
    outages = []
    for interruption in find_interruptions(gaps):
        failures = [attempt for attempt in failed if interruption.start <= attempt.start < interruption.end]
        end = min(interruption.end, max(attempt.end for attempt in attempts))
        outages.append(
            OutagePeriod(
                interruption.start + offset, end + offset, [failure.shifted_by(offset) for failure in failures]
            )
        )
    return sorted(outages, key=lambda outage: -outage.seconds)
