"""For a red scenario: the findings that bear on it, and where to look when there are none."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property

from holdfast.base.matchers import Final
from holdfast.base.waiting import Deadline
from holdfast.checks.web.customers import Customers
from holdfast.discovery import namespace
from holdfast.discovery.changes import mended
from holdfast.discovery.declared import declared_in, entries_in
from holdfast.discovery.discover import described
from holdfast.discovery.workload import workloads
from holdfast.failover.base import BaseStore
from holdfast.failover.led import LedStore
from holdfast.findings import rules
from holdfast.findings.commands import kubectl
from holdfast.findings.finding import Finding
from holdfast.report.advice import Item
from holdfast.scenario.guards.safety import LOOK_S
from holdfast.scenario.injection.injector import Injector
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.world import World

_TIMED = (rules.SLOW_READINESS_PROBE, rules.SLOW_PROXY)  # they go by the shipped limits
_WITH_TWO = (rules.NO_PRE_STOP, rules.NO_READINESS_PROBE)  # a second replica would uncover them
_LOGS = 2  # workloads whose logs are named


@dataclass(frozen=True)
class Assessment:
    """Of what one scenario speaks of, while none of its faults lasts. Its members raise when they cannot ask."""

    world: World

    @property
    def _system(self) -> Installation:
        return self.world.installation

    @cached_property
    def _around(self) -> namespace.Namespace:
        return namespace.read(self._system.cluster, self._system.namespace)

    @property
    def _stores(self) -> dict[str, BaseStore]:
        return {one.name: one for one in self._system.workloads if isinstance(one, BaseStore)}

    @cached_property
    def findings(self) -> list[Finding]:
        """Those that last: what passes by itself may be the fault's doing, and so may the nodes of a website's pods."""
        system = self._system
        if system.is_website:
            declared = declared_in(self._around, system.profile)
            found = [one for name in (system.subject, *system.profile.site.workloads) for one in declared.get(name, ())]
            found = [one for one in found if one.rule is not rules.ONE_NODE]
        else:
            found = [one for store in self._stores.values() for one in store.findings(Deadline(LOOK_S))]
        return [one for one in found if isinstance(one, Final)]

    def bearing_on(self, promises: Collection[str], message: str, blamed: Sequence[Finding]) -> list[Finding]:
        """What the check has blamed or quoted, what explains one of these promises, and what is scaled too low."""
        agreed = not self._system.profile.limits.keys().isdisjoint(promises)

        def bears(one: Finding) -> bool:
            return one in message or not ((agreed and one.rule in _TIMED) or {*one.explains}.isdisjoint(promises))

        found = [*self._scaled_down(), *map(self._mended, blamed), *filter(bears, self.findings)]
        alone = self._system.is_website and any(one.rule is rules.SINGLE_REPLICA for one in found)
        return [*found, *(one for one in self.findings if alone and one.rule in _WITH_TWO)]

    def settings(self) -> str:
        """What changes when a finding is mended, also in a running server, where no manifest shows it."""
        codes = sorted({one.rule.code for one in self.findings} - {rules.ONE_NODE.code, rules.OUTDATED_PODS.code})
        stores = () if self._system.is_website else self._stores.values()
        return " ".join([*codes, *(str(one.takeover()) for one in stores if isinstance(one, LedStore))])

    def _scaled_down(self) -> Iterator[Finding]:
        for state in self._system.parts.states():
            if state.exists and state.desired < state.wanted:
                seen = f"{state.title} is set to {state.desired} replicas"
                yield self._mended(rules.INCOMPLETE.found(seen).of(state.word, replicas=str(state.wanted)))

    def _mended(self, finding: Finding) -> Finding:
        """One that is about an entry of the profile."""
        name = self._system.profile.entry(finding.about).name
        if store := self._stores.get(finding.about):
            return store.mended([finding.of(name)])[0]
        found = entries_in(self._around, self._system.profile, described(self._around, workloads(self._around)))
        return mended(found.get(finding.about), [finding.of(name)])[0]


def logs_to_read(world: World, since: datetime) -> list[Item]:
    """Those of pods in trouble; else of what the fault has hit, or of what the scenario speaks of."""
    system, injector = world.installation, world.things.find(Injector)
    hit, found = injector.restarts.explained if injector else set(), list[tuple[int, Item]]()
    spoken = system.profile.site.workloads if system.is_website else system.profile.entries if system.subject else ()
    if customers := world.things.find(Customers):  # an action may be of any website
        spoken = [name for one in customers.systems.values() for name in one.profile.site.workloads] or spoken
    for name, entry in system.profile.entries.items():
        pods, container = system.parts.pods(name), ["-c", entry.container] if entry.container else []
        if sick := next((pod for pod in pods if pod.trouble and not pod.leaving), None):
            words = ("logs", sick.name, *container, "--previous") if sick.restarts else ("describe", "pod", sick.name)
            found.append((0, Item(f"the pod {sick.name}: {sick.trouble}", kubectl(system.namespace, *words))))
        elif (struck := any(pod.startswith(f"{entry.name}-") for pod in hit)) or name in spoken or not hit:
            since_then = ("--prefix", "--timestamps", "--tail=-1", f"--since-time={since:%Y-%m-%dT%H:%M:%SZ}")
            command = kubectl(system.namespace, "logs", "-l", entry.selector, *container, *since_then)
            place = 1 if struck else 2 if name in spoken else 3
            shares_pods = sum(other.name == entry.name for other in system.profile.entries.values()) > 1
            source = f"{entry.name} (container {entry.container})" if shares_pods and container else entry.name
            found.append((place, Item(f"the logs of {source} from {since:%H:%M:%S} UTC on", command)))
    by_text: dict[str, Item] = {}
    for _, item in sorted(found, key=lambda ranked: ranked[0]):
        by_text.setdefault(item.text, item)
    return list(by_text.values())[:_LOGS]
