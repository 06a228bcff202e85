"""Checks that a pod which is starved of CPU slows down only its own share of the requests.

A response does not say which pod gave it. But with N pods, the others get (N - 1) / N of the requests, so about that
share must stay fast. Half of it is required, because a Service picks pods at random.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Sequence
from dataclasses import dataclass
from statistics import median

from holdfast.base.english import the
from holdfast.base.errors import Broken, Unknown
from holdfast.base.explanation import Complaint, Explanation
from holdfast.checks.web.visitors import PAGE_PROBE
from holdfast.checks.workloads.pressure import StarvedPod
from holdfast.facts.attach import attach_table
from holdfast.facts.caveats import attach_caveat
from holdfast.facts.inferences import attach_inference
from holdfast.findings import rules
from holdfast.scenario.incident import Incident, incident_of, wait_until
from holdfast.scenario.judging.blame import record_causes
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt, start_time

# Each stretch of this length is judged alone. An average would hide that everybody waited until the pod was unready.
_STRETCH_S = 10.0
_MIN_REQUESTS = 60  # in a stretch: chance then sends three quarters to one of two pods once in 50,000 times
_USE_LIGHT_TRAFFIC = 'Use "Given customers are looking at pages as usual".'


@dataclass(frozen=True, slots=True)
class Stretch:
    """Consecutive requests, and how many of them were served in time."""

    start: float
    seconds: float
    requests: int
    fast: int

    @property
    def fast_share(self) -> float:
        return self.fast / self.requests


def required_share(receiver_count: int) -> float:
    """Return the share of requests that must stay fast. A single pod must do as well as two."""
    pods = max(2, receiver_count)
    return (pods - 1) / pods / 2


def worst_stretch(attempts: Sequence[Attempt], fast_s: float) -> Stretch:
    """Return the stretch in which the fewest requests succeeded within `fast_s`. Raise Unknown if there is none."""
    attempts = sorted(attempts, key=start_time)
    fast_so_far = [0]
    for attempt in attempts:
        fast_so_far.append(fast_so_far[-1] + (attempt.ok and attempt.seconds <= fast_s))
    stretches = []
    for first, attempt in enumerate(attempts):
        last = max(first + _MIN_REQUESTS - 1, bisect_left(attempts, attempt.start + _STRETCH_S, key=start_time))
        if last < len(attempts):
            fast = fast_so_far[last + 1] - fast_so_far[first]
            stretches.append(Stretch(attempt.start, attempts[last].start - attempt.start, last + 1 - first, fast))
    if not stretches:
        headline = (
            f"{len(attempts)} requests were sent while the pod was starved. "
            f"A verdict needs {_MIN_REQUESTS}, over more than {_STRETCH_S:g} s."
        )
        raise Unknown(
            Explanation(headline, remedies=["Use a longer fault, or raise `most_per_second` in the profile."])
        )
    return min(stretches, key=lambda stretch: stretch.fast_share)


def assert_others_stay_fast(world: World, extra_s: float) -> None:
    """Raise Broken if clearly more than the starved pod's requests failed, or took `extra_s` longer than usual."""
    starved = world.things.find(StarvedPod)
    if starved is None:
        raise Unknown('This step needs a fault such as "When a pod of the website is starved of CPU for 30 seconds".')
    incident = incident_of(world)
    traffic = incident.traffic
    if traffic.leading != PAGE_PROBE:
        headline = "This step judges single requests, but a journey may pass through every pod."
        raise Unknown(Explanation(headline, remedies=[_USE_LIGHT_TRAFFIC]))
    incident.await_end()
    slowed = [_judge_probe(incident, starved, probe, extra_s) for probe in traffic.endpoint_probes]
    if any(slowed):
        attach_inference(f"The slow requests were those of {starved.name}", "their share of all requests")
    else:
        attach_caveat(
            f"No request was slow: {starved.name} served the page with the little CPU that it had left. "
            "To test a slow pod, name a heavier `page`."
        )


def _judge_probe(incident: Incident, starved: StarvedPod, probe: str, extra_s: float) -> bool:
    """Raise Broken if too few of one probe's requests stayed fast. Return whether any was slow."""
    traffic = incident.traffic
    usual_s = _usual_latency(incident, probe)
    fast_s = usual_s + extra_s
    # The node agent's timer started at some time between the two marks of the injection.
    until = incident.fault_started_at + incident.injection.fault.seconds
    if not traffic.run.journal.ended:
        wait_until(incident.world, traffic.run.to_suite_time(until + fast_s), "The last requests were not awaited")
    attempts = [attempt for attempt in traffic.attempts(probe) if incident.injected_at <= attempt.start < until]
    journal = traffic.run.journal
    if journal.doubt or journal.interrupted:
        raise Unknown(journal.doubt or f"the test traffic was interrupted: {journal.end_reason}")

    worst, required = worst_stretch(attempts, fast_s), required_share(starved.receiver_count)
    observation = (
        f"{worst.fast} of {worst.requests} requests were served within {fast_s:.2f} s, in the {worst.seconds:.0f} s "
        f"from {worst.start - incident.injected_at:.0f} s after the fault began; {100 * required:.0f} % are required"
    )
    rows = [
        ("requests", traffic.all_titles.get(probe, probe)),
        ("pods that shared them", str(starved.receiver_count)),
        ("usual response time", f"{usual_s * 1000:.0f} ms"),
        ("at worst", observation),
    ]
    attach_table("While a pod was starved of CPU", ["figure", "value"], rows)
    if worst.fast_share < required:
        headline = f"One pod that was starved of CPU slowed down {100 * (1 - worst.fast_share):.0f} % of all requests."
        causes = record_causes(incident.world, [_likely_cause(starved)])
        raise Broken(Explanation(headline, observations=[observation], causes=causes))
    phases = [phase for phase in journal.slow_phases if not phase.slowed_probes or probe in phase.slowed_probes]
    if any(phase.start < until and phase.end > incident.injected_at for phase in phases):
        headline = "holdfast lowered its request rate while the pod was starved, which may have hidden a slowdown."
        raise Unknown(Explanation(headline, remedies=[_USE_LIGHT_TRAFFIC]))
    return worst.fast < worst.requests


def _usual_latency(incident: Incident, probe: str) -> float:
    """Return the median response time before the fault."""
    attempts = incident.traffic.attempts(probe)
    latencies = [attempt.seconds for attempt in attempts if attempt.ok and attempt.end < incident.fault_started_at]
    if not latencies:
        raise Unknown("no request succeeded before the fault, so the usual response time is not known")
    return median(latencies)


def _likely_cause(starved: StarvedPod) -> Complaint:
    if starved.receiver_count == 1:
        return rules.SINGLE_REPLICA.found(f"there is only one replica of {the(starved.workload)}").of(starved.workload)
    return (
        f"the slowdown spread beyond {starved.name}, one of {starved.receiver_count} pods: "
        "look for a lock that it holds, a proxy whose workers all wait for it, or too little capacity in the other pods"
    )
