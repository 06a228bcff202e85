"""A website whose packets to a store or to the name service are dropped: how long its customers wait."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from holdfast.base.errors import Skipped, Unknown
from holdfast.base.expect import expect
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import Deadline
from holdfast.checks.dependencies import used_store
from holdfast.checks.web.visitors import PATIENT, Visitors
from holdfast.faults import means
from holdfast.report.attach import attach_table
from holdfast.report.caveats import attach_caveat
from holdfast.scenario.incident import incident_of, let_happen
from holdfast.scenario.injection import disturbances
from holdfast.scenario.injection.disturbances import CutFrom
from holdfast.scenario.injection.hits import Hit, Whom, website
from holdfast.scenario.platform.workloads import Workload
from holdfast.scenario.world import World
from holdfast.verdicts.attempts import Attempt

SILENCE = Hit(means.DROP, Whom.ALL, website)  # what is silent runs on: the packets are dropped in the website's pods
_NEEDED = 30  # requests that began during the fault
_NOTICED_S = 1.0  # an answer that takes longer has met the fault


@dataclass(frozen=True, slots=True)
class Silent:
    """What the website cannot reach."""

    noun: str
    address: str = ""  # of a store outside the cluster


@dataclass(frozen=True, slots=True)
class Waiting:
    """The requests that began during a fault."""

    attempts: Sequence[Attempt]
    cause: str

    def __str__(self) -> str:
        return (
            f"the longest of {len(self.attempts)} took {max((one.seconds for one in self.attempts), default=0):.1f} s"
        )


def silence_store(world: World, seconds: float, name: str = "", noun: str = "") -> None:
    """One that the website `uses`; without a name, the only one."""
    name = used_store(world.installation, name, noun)
    _silence(world, name, world.installation.profile.stores[name].noun, seconds)


def silence_names(world: World, seconds: float) -> None:
    """Cut the website off from DNS."""
    _silence(world, CutFrom.DNS, CutFrom.DNS.value, seconds)


def _silence(world: World, whom: str, noun: str, seconds: float) -> None:
    """For the pods of every workload that serves the website, and for nobody else."""
    system = world.installation
    pods = [pod for name in SILENCE.workloads(system) for pod in system.parts.ready_pods(name)]
    if not pods:
        raise Unknown("the website has no ready pod")
    outside = system.profile.outside.get(whom)
    world.things.put(Silent(noun, str(outside.external) if outside else ""))
    let_happen(world, disturbances.cut_off(whom, seconds)(system.the(Workload, system.application), pods), pods)


def demand_answers(world: World, limit: float) -> None:
    """Raises Broken when a request that began during the fault took longer. An error or a refusal is an answer."""
    incident, silent = incident_of(world), world.things.find(Silent)
    traffic = incident.traffic
    if traffic.specification.response_timeout_s <= limit:
        raise Unknown(f'these customers give up before {limit:g} s are over: say "customers are {PATIENT}"')
    over = incident.end().after

    def meanwhile(_: Deadline) -> list[Attempt]:
        attempts = traffic.attempts(traffic.leading, *traffic.specification.peer_probes)
        return [one for one in attempts if incident.fault <= one.start <= over]

    ended: ComplaintMatcher[list[Attempt]] = without_complaints(
        "an end of every request",
        lambda found: ["some are open"] if any(one.outcome == "open" for one in found) else [],
    )
    within = traffic.specification.response_timeout_s + world.suite.limits.at_rest
    attempts = world.eventually(meanwhile, ended, within, "The requests must end", must_take_it=True)
    if doubt := traffic.run.journal.doubt:
        raise Unknown(doubt)
    seen = Waiting(attempts, _longest_wait(attempts, silent))
    traffic.step_results.response_limit_s = float(limit)
    failed = sum(not one.ok for one in attempts)
    attach_table("Waiting for an answer", ["figure", "value"], [("requests", str(seen)), ("errors", str(failed))])
    expect(seen, are_answered_within(limit), f"Customers were left waiting for longer than {limit:g} s")
    if silent and not failed and all(one.seconds < _NOTICED_S for one in attempts):
        if isinstance(traffic, Visitors) and silent.noun != CutFrom.DNS:
            raise Skipped(f"its page was served without the {silent.noun}: name a `journey` or a `page` that needs it")
        if silent.address:  # only the profile says that the website goes there
            raise Skipped(
                f"no request needed {silent.address}: name a `journey` that needs the {silent.noun}, "
                "and as `external` the address that the website's own pods connect to"
            )
        attach_caveat(f"No request needed the {silent.noun} while it was silent, so no time limit was tried.")


def _longest_wait(attempts: Sequence[Attempt], silent: Silent | None) -> str:
    """How the longest wait has ended: that shows whose time limit it was, if anybody's."""
    if silent is None or not attempts:
        return ""
    longest = max(attempts, key=lambda one: one.seconds)
    end = "success" if longest.ok else longest.error or f"status {longest.status}"
    return f"customers waited while the {silent.noun} was silent, and the longest wait ended with {end}"


def are_answered_within(limit: float) -> ComplaintMatcher[Waiting]:
    """Raises Unknown when too few came to say that none waited."""

    def complaints(seen: Waiting) -> list[str]:
        if late := [one for one in seen.attempts if one.seconds > limit]:
            longest = max(one.seconds for one in late)
            told = f"{len(late)} of {len(seen.attempts)} requests took longer, up to {longest:.1f} s"
            return [*filter(None, [seen.cause]), told]
        if sum(one.weight for one in seen.attempts) < _NEEDED:
            raise Unknown(f"only {len(seen.attempts)} of {_NEEDED} requests began during the fault: let it last longer")
        return []

    return without_complaints(f"an answer or an error within {limit:g} s", complaints)
