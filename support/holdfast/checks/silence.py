"""Drops a website's packets to a store or to DNS, and checks how long its clients wait for a response."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

from holdfast.base.errors import Broken, Skipped, Unknown
from holdfast.base.waiting import Deadline
from holdfast.checks.dependencies import used_store
from holdfast.checks.web.visitors import PATIENT, PageTraffic
from holdfast.facts.attach import attach_table
from holdfast.facts.caveats import attach_caveat
from holdfast.faults import means
from holdfast.scenario.incident import incident_of, inject
from holdfast.scenario.injection import disturbances
from holdfast.scenario.injection.disturbances import CutFrom
from holdfast.scenario.injection.hits import Hit, Whom, website
from holdfast.scenario.platform.workloads import Pod, Workload
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt
lazy from holdfast.base.expect import expect
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints

SILENCE = Hit(means.DROP, Whom.ALL, website)  # the packets are dropped in the website's pods; the store keeps running
_MIN_REQUESTS = 30  # that begin during the fault
_AFFECTED_LATENCY_S = 1.0  # a slower response was affected by the fault


@dataclass(frozen=True, slots=True)
class UnreachableDependency:
    """The store, DNS service or other dependency that the website cannot reach."""

    noun: str
    address: str = ""  # of a store outside the cluster
    has_proven_calls: bool = False  # whether the proof of the fault shows that the website called it
    is_slow: bool = False  # whether it still answers

    @property
    def label(self) -> str:
        """What messages call the dependency."""
        return "DNS service" if self.noun == CutFrom.DNS else self.noun


@dataclass(frozen=True, slots=True)
class RequestsDuringFault:
    """The requests that began during a fault."""

    attempts: Sequence[Attempt]
    cause: str

    def __str__(self) -> str:
        longest = max((attempt.seconds for attempt in self.attempts), default=0)
        return f"the longest of {len(self.attempts)} took {longest:.1f} s"


def cut_off_from_store(world: World, seconds: float, name: str = "", noun: str = "") -> None:
    """Drop the website's packets to a store that it uses. An empty `name` means its only store."""
    name = used_store(world.installation, name, noun)
    _drop_packets_to(world, name, world.installation.profile.stores[name].noun, seconds)


def cut_off_from_dns(world: World, seconds: float) -> None:
    """Cut the website off from DNS."""
    _drop_packets_to(world, CutFrom.DNS, CutFrom.DNS.value, seconds)


def _drop_packets_to(world: World, target: str, noun: str, seconds: float) -> None:
    """Drop the packets from the website's pods to a store or to DNS for `seconds`. Other clients are not affected."""
    system = world.installation
    pods: list[Pod] = []
    for name in SILENCE.workloads(system):
        pods.extend(system.parts.ready_pods(name))
    if not pods:
        raise Unknown("the website has no ready pod")
    outside = system.profile.external_stores.get(target)
    world.things.put(UnreachableDependency(noun, str(outside.external) if outside else ""))
    inject(world, disturbances.cut_off(target, seconds)(system.the(Workload, system.application), pods), pods)


def assert_responses_within(world: World, limit: float) -> None:
    """Raise Broken if a request that began during the fault took over `limit` seconds. A fast error is acceptable."""
    incident, dependency = incident_of(world), world.things.find(UnreachableDependency)
    traffic = incident.traffic
    if traffic.specification.response_timeout_s <= limit:
        raise Unknown(f'the test requests time out within the limit of {limit:g} s: use "customers are {PATIENT}"')
    fault_end = incident.end().earliest

    def requests_during_fault(_: Deadline) -> list[Attempt]:
        attempts = traffic.attempts(traffic.leading, *traffic.specification.peer_probes)
        return [attempt for attempt in attempts if incident.fault_started_at <= attempt.start <= fault_end]

    ended: ComplaintMatcher[list[Attempt]] = without_complaints(
        "every request finished",
        lambda sent: ["requests are still in flight"] if any(attempt.outcome == "open" for attempt in sent) else [],
    )
    within = traffic.specification.response_timeout_s + world.suite.limits.at_rest
    attempts = world.eventually(
        requests_during_fault, ended, within, "Some requests neither finished nor timed out", must_take_it=True
    )
    if doubt := traffic.run.journal.doubt:
        raise Unknown(doubt)
    cause = _describe_slowest_request(attempts, dependency, traffic.specification.response_timeout_s)
    requests = RequestsDuringFault(attempts, cause)
    traffic.step_results.response_limit_s = float(limit)
    failed = sum(not attempt.ok for attempt in attempts)
    attach_table("Waiting for an answer", ["figure", "value"], [("requests", str(requests)), ("errors", str(failed))])
    try:
        expect(requests, are_answered_within(limit), f"Customers were left waiting for longer than {limit:g} s")
    except Broken as error:
        if dependency and dependency.has_proven_calls:
            remedy = (
                f"Give the website's calls to the {dependency.label} a timeout well below {limit:g} s. "
                "It must cover connecting, waiting for the answer, and all retries."
            )
            error.explanation = replace(error.explanation, remedies=[remedy])
        raise
    if dependency and not failed and all(attempt.seconds < _AFFECTED_LATENCY_S for attempt in attempts):
        if dependency.has_proven_calls:
            attach_caveat(
                f"The website called the {dependency.label}, but no test request failed or waited. "
                "Check that the `journey` needs it: the calls may have come from something else."
            )
            return
        if isinstance(traffic, PageTraffic) and dependency.noun != CutFrom.DNS:
            raise Skipped(
                f"the tested page does not need the {dependency.noun}: name a `journey` or a `page` that needs it"
            )
        if dependency.address:  # only the profile says that the website goes there
            raise Skipped(
                f"no request needed {dependency.address}: name a `journey` that needs the {dependency.noun}, "
                "and set `external` to the address that the website's own pods connect to"
            )
        attach_caveat(
            f"No request needed the {dependency.label} while it was unreachable, so no timeout was tested. "
            "To test it, let the `journey` use it."
        )


def _describe_slowest_request(
    attempts: Sequence[Attempt], dependency: UnreachableDependency | None, timeout_s: float
) -> str:
    """Describe how the slowest request ended, which shows whose timeout fired. Return "" if that does not apply."""
    if dependency is None or not attempts:
        return ""
    longest = max(attempts, key=lambda attempt: attempt.seconds)
    error = longest.error or f"status {longest.status}"
    end = "succeeded" if longest.ok else f"failed ({error})"
    if not longest.ok and longest.seconds >= timeout_s:
        end += f"; holdfast itself waits only {timeout_s:g} s for an answer"
    state = "slow" if dependency.is_slow else "silent"
    return f"customers waited while the {dependency.label} was {state}, and the longest request {end}"


def are_answered_within(limit: float) -> ComplaintMatcher[RequestsDuringFault]:
    """Match if every request ended within `limit` seconds. Raise Unknown if there were too few requests."""

    def complaints(requests: RequestsDuringFault) -> list[str]:
        if late := [attempt for attempt in requests.attempts if attempt.seconds > limit]:
            longest = max(attempt.seconds for attempt in late)
            message = f"{len(late)} of {len(requests.attempts)} requests took longer, up to {longest:.1f} s"
            return [requests.cause, message] if requests.cause else [message]
        if sum(attempt.weight for attempt in requests.attempts) < _MIN_REQUESTS:
            raise Unknown(
                f"only {len(requests.attempts)} of {_MIN_REQUESTS} requests began during the fault: use a longer fault"
            )
        return []

    return without_complaints(f"an answer or an error within {limit:g} s", complaints)
