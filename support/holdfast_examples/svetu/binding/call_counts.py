"""Reads how many gRPC calls the listings service has counted.

Where responses do not name their backend, this shows whether the monolith has passed a request on. The counts say
nothing about the caller, so they are evidence only while nobody else uses the service.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass

from holdfast import Installation, Unknown
from holdfast_examples.common.binding import telemetry
from holdfast_examples.svetu.binding.api import LISTINGS

COUNTERS = ("listings_grpc_requests_total", "grpc_requests_total")  # of the real service, and of the example
_SUCCESSES = ("success", "OK")


@dataclass(frozen=True, slots=True)
class CallCounts:
    """The calls that all pods of the listings service have counted, by the short name of the gRPC method."""

    processes: frozenset[tuple[str, int]]  # each pod's uid and number of restarts
    received: Counter[str]
    succeeded: Counter[str]

    def since(self, earlier: CallCounts) -> CallCounts:
        """Return the calls that came after an earlier reading. Raises Unknown if the counters were reset meanwhile."""
        if self.processes != earlier.processes:
            raise Unknown("a pod of the listings service was replaced or restarted while its calls were counted")
        return CallCounts(self.processes, self.received - earlier.received, self.succeeded - earlier.succeeded)


def read_call_counts(system: Installation) -> CallCounts:
    """Scrape every pod of the listings service, even one that is not ready. Raises Unknown if that fails."""
    pods = [pod for pod in system.parts.pods(LISTINGS) if not pod.leaving]
    if not pods:
        raise Unknown("the listings service has no pod whose calls could be counted")
    scrapes = [telemetry.scrape_counters(system, LISTINGS, pod) for pod in pods]
    received, succeeded = Counter[str](), Counter[str]()
    for counter in COUNTERS:
        for labels, value in telemetry.samples_of(counter, scrapes):
            _, _, method = labels.get("method", "").rpartition("/")
            received[method] += int(value)
            if labels.get("status", labels.get("code")) in _SUCCESSES:
                succeeded[method] += int(value)
    return CallCounts(frozenset((pod.uid, pod.restarts) for pod in pods), received, succeeded)
