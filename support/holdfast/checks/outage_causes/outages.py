"""Finds the periods in which a scenario's requests failed or hung. Times are on the runner's clock."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Sequence
from dataclasses import dataclass

from holdfast.scenario.traffic import Traffic
from holdfast.verdicts.attempts import Attempt, start_time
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
    failed = sorted((attempt for attempt in attempts if not attempt.ok), key=start_time)
    last_end = max((attempt.end for attempt in attempts), default=since)
    outages = []
    for interruption in find_interruptions(gaps):
        first, last = (bisect_left(failed, moment, key=start_time) for moment in (interruption.start, interruption.end))
        failures, end = failed[first:last], min(interruption.end, last_end)
        outages.append(
            OutagePeriod(
                interruption.start + offset, end + offset, [failure.shifted_by(offset) for failure in failures]
            )
        )
    return sorted(outages, key=lambda outage: -outage.seconds)
