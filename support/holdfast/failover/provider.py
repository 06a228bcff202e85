"""A provider's failover under traffic: the write downtime, its causes, and the ledger."""

from __future__ import annotations

import contextlib
import hashlib
from collections.abc import Sequence
from dataclasses import dataclass, field, replace

from holdfast.base.errors import ExitCode, Refusal, Skipped
from holdfast.base.expect import expect
from holdfast.base.locks import alone
from holdfast.base.paths import cache_dir, workspace_dir
from holdfast.base.waiting import Broken, Unknown
from holdfast.failover import ledger
from holdfast.failover.failover import demand_writes
from holdfast.failover.leaders import refuse_loss
from holdfast.failover.outside import NoAnswer, OutsideStore, outside_store_of
from holdfast.failover.provider_consent import why_not
from holdfast.failover.provider_fault import FailedOver, Sight, told
from holdfast.faults import means
from holdfast.report.caveats import attach_caveat
from holdfast.scenario.incident import Figure, Incident
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.injection.injector import warm_up
from holdfast.scenario.judging.comparison import has_no_differences
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.traffic import DIRECT
from holdfast.scenario.world import World
from holdfast.verdicts.downtime import Moment
from holdfast.verdicts.ledger import LedgerVerdict, name_of
from holdfast.verdicts.verdict import Measurement

_DENSE_S = 30.0  # for which writers go fast; a provider may take minutes to begin, and all of it is read back
_MISSING = "are missing after the takeover (copies are asynchronous)"


def hit_of(system: Installation, name: str) -> Hit:
    """The record of the failover of the store of this name."""
    return Hit(means.PROVIDER, Whom.OTHER, name, target=f"the primary at {system.profile.stores[name].name}")


def look_at(store: OutsideStore) -> Sight:
    """Without its term, which Redis also renews when its first replica attaches."""
    try:
        return replace(store.identity(), term="")
    except NoAnswer as silence:
        return str(silence).partition("\n")[0]


@dataclass(slots=True)
class ProviderFailover(Incident):
    """Its `fault` is the start of the command, and `in_effect` the proof: the outage lies anywhere after the first."""

    store: OutsideStore
    asked: FailedOver
    counts_loss: bool = field(default=False, init=False)  # whether lost writes break no promise
    lost: int = field(default=0, init=False)
    emptied: bool = field(default=False, init=False)  # whether all is gone that was confirmed before the command

    @property
    def patience(self) -> float:
        """Seconds after the proof for which the store's return is awaited."""
        return self.asked.back_within + self.world.suite.limits.settle

    @property
    def moved(self) -> Moment:
        """Between when the address last led to the former primary, and first to the new one."""
        effect, shift = self.asked.effect, self.traffic.run.to_suite_time(0.0)
        return Moment(
            max(self.fault, effect.unchanged - shift), effect.changed - shift if effect.changed else self.in_effect
        )

    def misled(self) -> list[str]:
        """What is wrong with the address now."""
        host, now = self.asked.host, look_at(self.store)
        if isinstance(now, str):
            return [f"{host} gives {told(now)}"]
        if now.primary:
            return []
        which = "it stays on the former primary" if now.server == self.asked.effect.before.server else now.server
        return [f"the address leads to a replica, which takes no writes ({host}: {which})"]

    def explain(self, seen: Measurement, limit: float) -> Sequence[str]:
        if seen.bounds.upper <= limit:
            return []
        return self.misled() or [f"the provider's failover takes longer than back_within_s ({limit:g} s) allows"]

    def figures(self, limit: float) -> Sequence[Figure]:
        del limit
        return [("first sign after the command began", f"not before {self.moved.after - self.fault:.1f} s")]

    def tolerated(self, verdict: LedgerVerdict) -> LedgerVerdict:
        earlier = {name_of(DIRECT, one.seq) for one in self.traffic.attempts(DIRECT) if one.ok and one.end < self.fault}
        self.lost, self.emptied = len(verdict.lost), bool(earlier) and earlier <= set(verdict.lost)
        return replace(verdict, lost=()) if self.counts_loss else verdict


def admit(world: World, noun: str) -> OutsideStore:
    """The store. Raises Skipped unless it may be failed over."""
    store = outside_store_of(world, noun)
    if why := why_not(world.installation.profile, store.entry):
        raise Skipped(why)
    return store


def fail_over(world: World, noun: str) -> ProviderFailover:
    """Runs the owner's command under the scenario's traffic. Raises FaultFailed unless a failover was seen."""
    store, traffic = admit(world, noun), world.traffic
    hold(world, store.address.host)
    store.identity()  # which tells if holdfast is kept out
    refuse_loss(world, store)
    warm_up(world)

    def meanwhile(seconds: float) -> None:
        world.suite.check_lease()
        if seconds > _DENSE_S:
            traffic.thin_out()

    asked = FailedOver(
        store.system.namespace,
        store.address.host,
        store.entry.fail_over,
        workspace_dir(),
        lambda: look_at(store),
        store.entry.back_within_s,
        world.suite.limits.fault_effect,
        meanwhile,
    )
    return ProviderFailover(world, traffic, None, store, asked, missing=_MISSING).strike(asked)


def hold(world: World, host: str) -> None:
    """Until the scenario's end. A cluster has one run at a time; this is for runs against several from one machine."""

    def refuse(holder: str) -> None:
        raise Refusal(f"{host} is being failed over by {holder}.", "Wait until that is over.", ExitCode.IN_THE_WAY)

    path = cache_dir() / f"fail-over-{hashlib.sha256(host.rstrip('.').encode()).hexdigest()[:16]}.lock"
    if not world.find_incident(ProviderFailover) or ProviderFailover.of(world).asked.host != host:
        held = contextlib.ExitStack()
        held.enter_context(alone(path, f"the run {world.suite.run}", refuse))
        world.clean_ups.add(f"let other runs fail {host} over", held.close)


def _of(world: World, noun: str) -> ProviderFailover:
    incident = ProviderFailover.of(world)
    if incident.store.entry.noun != noun:
        raise Unknown(f"the {incident.store.entry.noun} was failed over, not the {noun}")
    return incident


def demand_writes_in_time(world: World, noun: str) -> None:
    """Raises Broken when writes have stopped for longer than `back_within_s`."""
    incident = _of(world, noun)
    demand_writes(incident, noun, incident.asked.back_within)
    effect = incident.asked.effect
    if not effect.by_silence and look_at(incident.store) == effect.before:
        raise Unknown(f"{incident.asked.host} leads to the same primary as before, so no failover is proved")


def demand_nothing_wrong(world: World, noun: str) -> None:
    """Tells how many confirmed writes are gone. Raises Broken for a wrong one, and when the store came back empty."""
    incident = _of(world, noun)
    incident.counts_loss = True
    try:
        found = ledger.confirmed_data(world, noun)
    finally:
        incident.counts_loss = False
    expect(found, has_no_differences(), f"The {noun} has data that is not as it was confirmed")
    if incident.emptied:
        raise Broken(
            f"The {noun} came back empty.\n"
            f"Seen:      {incident.lost} confirmed writes are gone, among them all from before the failover\n"
            f"Look at:   whether `fail_over` promotes a replica of {incident.asked.host}, or only restarts its server"
        )
    if incident.lost:
        attach_caveat(f"The {noun} at {incident.asked.host} has lost {incident.lost} confirmed writes in its failover.")
