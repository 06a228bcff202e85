"""Analyses a team's scenario before it runs: which traffic each step starts or checks, and what is missing.

This needs no cluster. `planned_steps.py` runs the scenario by this plan.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from enum import Enum, auto
from functools import partial
from pathlib import Path
from typing import Any

from holdfast.base.paths import is_user_feature
from holdfast.checks.full_recovery import WEBSITE
from holdfast.checks.web.visitors import JOURNEY_KINDS
from holdfast.language import vocabulary
from holdfast.language.grammar import is_disruptive
from holdfast.language.own_steps import readings_of, registry
from holdfast.profiles import Profile
from holdfast.profiles.stores import CACHE, DATABASE, KINDS, member_of
from holdfast.profiles.systems import systems_in
from holdfast.scenario.injection.victim import Victim, VictimAction, fault_words_in
from holdfast.scenario.traffic.streams import CUSTOMERS
lazy from holdfast.checks.outcomes import HOW_TO_WRITE


class Role(Enum):
    """What a step does with traffic."""

    TRAFFIC = auto()  # starts it
    FAULT = auto()
    DOWNTIME = auto()  # judges it, and leaves it running
    REQUESTS = auto()  # stops it, and counts its requests
    DATA = auto()  # stops it, and examines its writes
    ELECTION = auto()  # polls the store, but needs a fault under traffic
    UNKNOWN = auto()  # may start traffic or inject a fault in its own way, as a team's step may
    NONE = auto()


JUDGING = (Role.DOWNTIME, Role.REQUESTS, Role.DATA, Role.ELECTION)
EVERY_STREAM = "every stream"
_ITS_STORE = "its store"  # the one that the step's arguments name

# The shared step functions that start or judge traffic -> their role, and their stream.
STEPS = {
    "customers_are_doing": (Role.TRAFFIC, CUSTOMERS),
    "somebody_keeps_doing": (Role.TRAFFIC, CUSTOMERS),
    "client_is_repeated": (Role.TRAFFIC, CUSTOMERS),
    "customers_order_work": (Role.TRAFFIC, CUSTOMERS),
    "data_is_saved": (Role.TRAFFIC, _ITS_STORE),
    "messages_are_sent": (Role.TRAFFIC, _ITS_STORE),
    "customers_go_on": (Role.UNKNOWN, ""),
    "data_has_been_saved": (Role.UNKNOWN, ""),
    "customers_are_back": (Role.DOWNTIME, CUSTOMERS),
    "customers_are_served_throughout": (Role.DOWNTIME, CUSTOMERS),
    "customers_are_back_after": (Role.DOWNTIME, CUSTOMERS),
    "other_customers_are_not_slowed": (Role.DOWNTIME, CUSTOMERS),
    "store_accepts_writes_again": (Role.DOWNTIME, _ITS_STORE),
    "messages_are_accepted_again": (Role.DOWNTIME, _ITS_STORE),
    "downtime_is_within": (Role.DOWNTIME, EVERY_STREAM),
    "no_requests_fail": (Role.REQUESTS, EVERY_STREAM),
    "few_requests_fail": (Role.REQUESTS, EVERY_STREAM),
    "error_rate_stays_below": (Role.REQUESTS, EVERY_STREAM),
    "customers_were_served_within": (Role.REQUESTS, CUSTOMERS),
    "site_is_never_down_for_longer": (Role.REQUESTS, CUSTOMERS),
    "no_data_is_lost": (Role.DATA, EVERY_STREAM),
    "confirmed_things_are_there": (Role.DATA, CUSTOMERS),
    "keepsake_is_still_there": (Role.DATA, _ITS_STORE),
    "every_message_is_delivered": (Role.DATA, _ITS_STORE),
    "there_was_one_at_most": (Role.DATA, _ITS_STORE),
    "new_primary_is_elected": (Role.ELECTION, _ITS_STORE),
    "new_primary_is_elected_in_time": (Role.ELECTION, _ITS_STORE),
}
_ADD_CUSTOMERS = 'Add "Given customers are using the website".'


@dataclass(frozen=True, slots=True, eq=False)
class PlannedStep:
    """One of behave's steps, with its role and the stream that it is about."""

    step: Any
    role: Role
    stream: str = ""
    arguments: Mapping[str, Any] = field(default_factory=dict)

    @property
    def store(self) -> str:
        """The noun of the store that the step is about, or an empty string."""
        return "" if self.stream in (CUSTOMERS, EVERY_STREAM) else self.stream

    @property
    def victim(self) -> Victim | None:
        """The target of the step's fault, if it names one."""
        victim = self.arguments.get("victim")
        return victim if isinstance(victim, Victim) else None

    @property
    def needs_traffic(self) -> bool:
        """Whether the step's fault cannot be injected without traffic."""
        if self.victim is None:
            return False
        one_off, timed = fault_words_in(self.arguments)
        action = self.victim.one_off_faults.get(one_off) or self.victim.timed_faults.get(timed) or self.victim.aim
        return isinstance(action, VictimAction) and action.needs_traffic


@dataclass(frozen=True, slots=True)
class TrafficPlan:
    """The steps of one scenario, for one profile."""

    steps: Sequence[PlannedStep]
    profile: Profile
    adds_page_traffic: bool = False  # holdfast acts as if the scenario began with "customers are looking at pages"

    def with_role(self, *roles: Role) -> list[PlannedStep]:
        """Return the steps that have one of these roles."""
        return [step for step in self.steps if step.role in roles]

    def before(self, step: PlannedStep) -> TrafficPlan:
        """Return the part of the plan that precedes a step."""
        return replace(self, steps=self.steps[: self.steps.index(step)])

    def after(self, step: PlannedStep) -> TrafficPlan:
        """Return the part of the plan that follows a step."""
        return replace(self, steps=self.steps[self.steps.index(step) + 1 :])

    def follows_a_check(self, step: PlannedStep) -> bool:
        """Return whether another Then step runs between the fault and this step, and so may use up its limit."""
        return any(earlier.step.step_type == "then" for earlier in self.before(step).steps[-1:])

    @property
    def given_streams(self) -> list[str]:
        """The streams that the scenario's own steps start, and the page traffic that stands in for a Given."""
        names = [CUSTOMERS] if self.adds_page_traffic else []
        names.extend(step.stream for step in self.with_role(Role.TRAFFIC))
        return list(dict.fromkeys(names))

    @property
    def added_streams(self) -> list[str]:
        """The stores to which holdfast must write by itself, because a step needs that and no Given does it."""
        judging = self.with_role(*JUDGING)
        nouns = []
        for step in judging:
            polling_is_enough = step.role is Role.ELECTION and (
                not self.follows_a_check(step) or "limit" not in step.arguments
            )
            if not polling_is_enough:
                nouns.append(step.store)
        checks_all_data = any(step.stream == EVERY_STREAM for step in self.with_role(Role.DATA))
        for fault in self.with_role(Role.FAULT):
            lacks_traffic = not self.given_streams and (bool(judging) or fault.needs_traffic)
            if lacks_traffic or (checks_all_data and not self._customers_may_write_to(fault)):
                nouns.append(fault.store)
        return [noun for noun in dict.fromkeys(nouns) if noun and noun not in self.given_streams]

    def _customers_may_write_to(self, fault: PlannedStep) -> bool:
        """Return whether the website's traffic may write to the store that a fault hits."""
        if not self.customers_may_write:
            return False
        names = {name for name, entry in self.profile.stores.items() if entry.noun == fault.store}
        if fault.victim and fault.victim.store_name:
            names = {fault.victim.store_name}
        return all(not names.isdisjoint(site.uses) for site in self.profile.web.values())

    @property
    def customers_may_write(self) -> bool:
        """Whether the website's traffic may write something that can be read back."""
        for step in self.with_role(Role.TRAFFIC):
            if step.stream != CUSTOMERS:
                continue
            if client := self.profile.clients.get(step.arguments.get("client", "")):
                return bool(client.confirmed_by)
            if "doing" not in step.arguments:  # the step names its actions
                return True
            if step.arguments["doing"] in JOURNEY_KINDS and self.profile.web and self.profile.site.has_write:
                return True
        return False

    @property
    def is_usable(self) -> bool:
        """Whether the scenario has a fault, and all its traffic is known and starts before that."""
        faults = self.with_role(Role.FAULT)
        if not faults or self.after(faults[0]).with_role(Role.TRAFFIC):
            return False
        return bool(self.given_streams or (self.added_streams and not self.with_role(Role.UNKNOWN)))

    def streams_of(self, step: PlannedStep) -> list[str]:
        """Return the streams that a step applies to. The step runs once for each."""
        given = self.given_streams
        available = [*given, *self.added_streams]
        if step.stream == EVERY_STREAM:
            return available if step.role is Role.DATA else given or available
        if step.role is Role.UNKNOWN:
            return given[-1:]
        is_about_website = step.role is Role.FAULT and "name" in step.arguments  # 'the database "x" that it uses'
        if step.role is Role.TRAFFIC or (step.stream in available and not is_about_website):
            return [step.stream]
        return [CUSTOMERS] if CUSTOMERS in given else (given or available)[-1:]


def plan_of(scenario: Any, profile: Profile) -> TrafficPlan:
    """Return a scenario's plan. It is empty for a shipped feature, and for a system that brings its own traffic."""
    if not is_user_feature(scenario.filename) or systems_in(profile.promises):
        return TrafficPlan([], profile)
    steps = [_plan_step(step, profile) for step in scenario.all_steps]
    plan = TrafficPlan(steps, profile)
    return replace(plan, adds_page_traffic=_may_add_page_traffic(plan) and _needs_page_traffic(plan))


def _may_add_page_traffic(plan: TrafficPlan) -> bool:
    """Return whether requests for the website's page can stand in for a missing Given."""
    faults = plan.with_role(Role.FAULT)
    if not faults or len(plan.profile.web) != 1 or CUSTOMERS in plan.given_streams:
        return False
    if plan.before(faults[-1]).with_role(Role.UNKNOWN) or plan.after(faults[0]).with_role(Role.TRAFFIC):
        return False
    return not any(step.stream == CUSTOMERS for step in plan.with_role(Role.DATA))  # that step needs writes


def _needs_page_traffic(plan: TrafficPlan) -> bool:
    """Return whether a Then step judges the website's traffic, or a fault would otherwise lack traffic."""
    faults = plan.with_role(Role.FAULT)
    judged = {step.stream for step in plan.with_role(Role.DOWNTIME, Role.REQUESTS)}
    if CUSTOMERS in judged or (EVERY_STREAM in judged and _hit_only_website(faults)):
        return True
    if plan.given_streams:
        return False
    if any(step.arguments.get("part") == WEBSITE for step in plan.steps):  # as in "the website is healthy"
        return True
    has_fault_under_traffic = any(fault.needs_traffic or "release" in fault.arguments for fault in faults)
    return not plan.added_streams and (has_fault_under_traffic or EVERY_STREAM in judged)


def _hit_only_website(faults: Sequence[PlannedStep]) -> bool:
    return all(not fault.store and _mentions_website(fault.step) for fault in faults)


def _plan_step(step: Any, profile: Profile) -> PlannedStep:
    readings = readings_of(step)
    if len(readings) != 1:
        return PlannedStep(step, Role.UNKNOWN)
    definition = readings[0].definition
    if not vocabulary.is_shipped(definition.location.filename):
        return PlannedStep(step, Role.UNKNOWN)
    arguments = readings[0].values
    noun = _store_named_in(arguments, profile) or _store_of_step_file(definition.location.filename)
    if step.step_type == "when" and is_disruptive(definition.func):
        return PlannedStep(step, Role.FAULT, noun, arguments)
    role, stream = STEPS.get(definition.func.__name__, (Role.NONE, _ITS_STORE))
    if stream == _ITS_STORE:
        samples_roles = "role" in arguments and noun == CACHE  # a cache's second primary is found without writes
        return PlannedStep(step, role if noun and not samples_roles else Role.NONE, noun, arguments)
    is_reworded = readings[0].text != step.name
    if stream == EVERY_STREAM and role is not Role.DATA and is_reworded and _mentions_website(step):
        stream = CUSTOMERS  # "the site stays up" is read as "no requests fail", but says whose requests
    return PlannedStep(step, role, stream, arguments)


def _mentions_website(step: Any) -> bool:
    """Return whether the author's words are about the website or its customers."""
    return bool(registry.translator and registry.translator.mentions_website(step.name))


def _store_of_step_file(file: str) -> str:
    """Return the noun of the kind of store whose own steps are in this file, or an empty string."""
    key = Path(file).stem.removesuffix("_steps")
    return KINDS[key].section.noun if key in KINDS else ""


def _store_named_in(arguments: Mapping[str, Any], profile: Profile) -> str:
    """Return the noun of the store that a step's arguments name, or an empty string."""
    if isinstance(victim := arguments.get("victim"), Victim):
        return victim.store_noun
    if isinstance(kept := arguments.get("kept"), partial):
        return str(kept.keywords.get("noun", ""))
    for noun in profile.nouns:
        if arguments.get("role") == f"primary {member_of(noun)}":
            return noun
    return str(arguments.get("store", ""))


def mistakes_in(plan: TrafficPlan) -> Iterator[str]:
    """Yield an error with its remedy for each step that is ambiguous, or could judge nothing."""
    for step in plan.steps:
        reason = _why_store_is_unclear(plan, step)
        if step.role in JUDGING and not plan.before(step).with_role(Role.UNKNOWN):
            reason = reason or _why_no_evidence(plan, step)
        if reason:
            yield f'{step.step.location}: "{step.step.name}" {reason}'


def _why_store_is_unclear(plan: TrafficPlan, step: PlannedStep) -> str:
    """Return a reason if a fault could mean several stores, or names a second store of the same kind."""
    victim, profile = step.victim, plan.profile
    if victim is None or not victim.store_noun:
        return ""
    noun = victim.store_noun
    faults = [fault for fault in plan.with_role(Role.FAULT) if fault.store == noun]
    names = [fault.victim.store_name if fault.victim else fault.arguments.get("name") for fault in faults]
    if first_name := next(filter(None, names), ""):
        if victim.store_name in ("", first_name):
            return ""
        return f'names a second {noun}, after "{first_name}". Write a scenario for each.'
    stores = [name for name, entry in profile.stores.items() if entry.noun == noun]
    used = [name for name in stores if any(name in site.uses for site in profile.web.values())]
    if len(stores) < 2 or len(used) == 1 or noun in stores or plan.with_role(Role.UNKNOWN):
        return ""
    choices = " or ".join(f'{noun} "{name}"' for name in stores)
    return f"is ambiguous, because the profile has more than one {noun}. Add its name: {choices}."


def _why_no_evidence(plan: TrafficPlan, step: PlannedStep) -> str:
    """Return why a Then step would have nothing to judge, worded to follow its text, or an empty string."""
    earlier = plan.before(step)
    faults = earlier.with_role(Role.FAULT)
    if not faults:
        remedy = 'Add a When step before it, such as "When a pod of the website is killed without warning".'
        if step.store or not plan.profile.web:
            remedy = f'Add a When step before it, such as "When one {member_of(step.store or DATABASE)} crashes".'
        elif step.role is Role.REQUESTS:
            remedy += ' Without a fault, use "When customers are using the website for 1 minute".'
        return f"judges a fault, and there is none. {remedy}"

    needs_customers = step.stream == CUSTOMERS or (step.stream == EVERY_STREAM and _hit_only_website(faults))
    if needs_customers and CUSTOMERS not in earlier.given_streams:
        return f"needs traffic to the website. {_ADD_CUSTOMERS}"
    streams = [*plan.given_streams, *plan.added_streams]
    if not streams:
        return f'needs traffic. {_ADD_CUSTOMERS} Or add "Given data is being saved in the database all the time".'
    involved = [*plan.given_streams, *(fault.store for fault in faults)]
    if step.role is Role.DATA and step.store and step.store not in involved:
        return (
            f"would check only holdfast's own writes to the {step.store}, which the fault does not name. "
            f'Write "no data is lost", or add "Given data is being saved in the {step.store} all the time".'
        )
    if step.role is Role.DATA and streams == [CUSTOMERS] and not plan.customers_may_write:
        return f"would prove nothing, because nothing is written. {HOW_TO_WRITE}"
    if step.role is Role.ELECTION:
        entries = [entry for entry in plan.profile.stores.values() if entry.noun == step.store]
        if entries and all(entry.has_pods and entry.replicas == 1 for entry in entries):
            return f'needs a replica, and there is none. Use "the {step.store} accepts writes again within 60 seconds".'
        if faults[-1].store != step.store:
            return f'needs a fault in the primary, such as "When the primary {member_of(step.store)} crashes".'
    stopping = plan.before(faults[-1]).with_role(Role.REQUESTS, Role.DATA)
    if stopping and step.role is not Role.DATA and not earlier.after(stopping[-1]).with_role(Role.TRAFFIC):
        return f'needs traffic, which "{stopping[-1].step.name}" has stopped. Write a scenario for each fault.'
    return ""
