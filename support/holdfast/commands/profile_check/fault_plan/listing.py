"""The list of faults in `holdfast profile check`: for each its promises, sentence, duration, mechanism and targets."""

from __future__ import annotations

import textwrap
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cache, partial
from types import SimpleNamespace
from typing import Any, NoReturn

from holdfast.base.errors import Unknown
from holdfast.base.limits import Limits
from holdfast.base.settings import settings_from
from holdfast.clusters.base import ClusterProvider
from holdfast.commands.profile_check.admission import without
from holdfast.commands.profile_check.check import Checked, pods_line
from holdfast.commands.profile_check.fault_plan.hindrances import hindering
from holdfast.commands.profile_check.fault_plan.mechanisms import Mechanisms
from holdfast.commands.profile_check.fault_plan.places import NodeTargets
from holdfast.commands.profile_check.fault_plan.targets import Targets
from holdfast.discovery.namespace import at_once
from holdfast.faults import means
from holdfast.faults.guards import LONGEST_S
from holdfast.findings.finding import Finding
from holdfast.kube import ApiError
from holdfast.observer.observer import Observer
from holdfast.profiles import Profile
from holdfast.profiles.systems import systems_in
from holdfast.runner import step_faults, vocabulary
from holdfast.runner.dry_runs import DryRuns
from holdfast.runner.grammar import is_disruptive
from holdfast.runner.installations import installation_for
from holdfast.runner.own_steps import registry
from holdfast.runner.reading.spelling import respelt
from holdfast.runner.subjects import Subject, worded_for
from holdfast.runner.tags import promise_ids
from holdfast.scenario.injection.hits import PLACES, Hit, Whom
from holdfast.scenario.suite import Lazy, Suite
from holdfast.scenario.world import Things, World

_SUBJECTS = 8  # that are listed unless all are asked for: each takes a few commands in its pods
_WORKLOADS = 16  # of one of them, whose pods are named
_WITHIN_S = 20.0  # for those that are asked at once
_WHOLE = "scenarios about the whole profile"
_WIDTH = 120  # of the lists of pods

Findings = Mapping[str, Sequence[Finding]]
Row = tuple[str, str, str]  # the longest duration, the mechanism, the targets


@dataclass(slots=True)
class _Plan:
    """The faults of one store or website, or of the scenarios about the whole profile."""

    world: World
    promises: dict[tuple[str, tuple[Hit, ...]], set[str]] = field(default_factory=dict)  # by sentence and its hits
    undescribed: dict[str, set[str]] = field(default_factory=dict)  # sentence -> promises
    hits: list[list[Hit]] = field(default_factory=list)  # of each scenario
    hindered: list[bool] = field(default_factory=list)  # of each scenario: whether findings stop its first fault
    hindrances: dict[tuple[str, tuple[Hit, ...]], set[str]] = field(default_factory=dict)  # the codes of these
    mechanisms: Mechanisms | None = None  # once they were asked for


def with_faults(
    checked: Checked,
    platform: ClusterProvider,
    observer: Observer | str,
    *,
    full: bool = False,
    dry: DryRuns | None = None,
) -> Checked:
    """With the lines that list each fault, and without the scenarios whose faults a run would skip.

    It changes nothing, and runs none of the workspace's Python.
    """
    profile, cluster = checked.profile, checked.snapshot
    if profile is None or cluster is None or not checked.breaking:
        return checked
    by_entry: dict[str, list[tuple[Subject, Any]]] = {}
    for subject, scenario in checked.breaking:
        by_entry.setdefault(subject.entry, []).append((subject, scenario))
    entries = sorted(by_entry, key=bool)  # a team's own scenarios are never among those that are left out
    listed, rest = (entries, []) if full else (entries[:_SUBJECTS], entries[_SUBJECTS:])
    observing = (lambda: observer) if isinstance(observer, Observer) else _absent
    suite = Suite(settings_from(), profile, cluster, platform, Limits(), Lazy(observing), Lazy(_absent))
    with vocabulary.only(scope_of(profile)):
        plans = {entry: _plan(suite, entry, by_entry[entry], checked.findings) for entry in listed}
    lines = ["Faults, with longest duration, mechanism and targets (a run refuses any that reaches further):"]
    for first in range(0, len(listed), _SUBJECTS):
        some = listed[first : first + _SUBJECTS]
        asked = {one: partial(_lines, plans[one], checked.primaries, dry, full=full) for one in some}
        for entry, told in at_once(asked, _WITHIN_S).items():
            if isinstance(told, ApiError):
                lines.append(f"  {entry or _WHOLE}: its faults could not be listed ({told})")
            else:
                lines += told
    if rest:
        lines.append(f"  Those of {len(rest)} more stores and websites: `holdfast profile check --full` lists them.")
    asked_for = (plan.mechanisms for plan in plans.values() if plan.mechanisms)
    doubts = dict.fromkeys(doubt for one in asked_for for doubt in one.doubts)
    denied = {entry: _denials(plan) for entry, plan in plans.items()}
    hindered = sum(
        stopped and not why for one in plans for stopped, why in zip(plans[one].hindered, denied[one], strict=True)
    )
    denials = {entry: iter(reasons) for entry, reasons in denied.items()}
    of_faults = (next(denials.get(subject.entry, iter(())), "") for subject, _ in checked.breaking)
    reasons = [next(of_faults) if tags & step_faults.BREAKING else "" for _, tags in checked.chosen]
    checked = without(checked, reasons) if any(reasons) else checked
    spared = set() if rest else _spared_workloads(list(plans.values()))
    spared_lines = {pods_line(name, entry.name) for name, entry in profile.entries.items() if entry.name in spared}
    stopped_lines = [line for line in checked.hit if line not in spared_lines]
    return replace(checked, hit=stopped_lines, faults=lines, hindered=hindered, open=[*checked.open, *doubts])


def _spared_workloads(plans: Sequence[_Plan]) -> set[str]:
    """Return the workloads that only skipped faults aim at, or none if some fault could reach any pod."""
    skipped: set[str] = set()
    reached: set[str] = set()
    for plan in plans:
        if plan.undescribed or plan.mechanisms is None:
            return set()
        entries = plan.world.installation.profile.entries
        for hits in plan.hits:
            for hit in hits:
                if hit.whom in (*PLACES, Whom.OTHER):
                    return set()
                workloads = {entries[name].name for name in hit.entries if name in entries}
                if hits[0] in plan.mechanisms.denied and not hits[0].only and hits[0].whom is not Whom.IN_TURN:
                    skipped.update(workloads)
                else:
                    reached.update(workloads)
    return skipped - reached


def _denials(plan: _Plan) -> list[str]:
    """For each scenario, why a run would skip it at its fault, or nothing."""
    denied = dict(plan.mechanisms.denied) if plan.mechanisms else {}
    return [next((denied[hit] for hit in hits if hit in denied and not hit.only), "") for hits in plan.hits]


def scope_of(profile: Profile) -> vocabulary.Scope:
    """The words and steps that a run of this profile knows, without those of the workspace."""
    return vocabulary.with_nouns(vocabulary.Scope([profile], systems_in(profile.promises), folders=profile.promises))


def _absent() -> NoReturn:
    raise Unknown("a list of faults installs nothing and breaks nothing")


def _plan(suite: Suite, entry: str, scenarios: Sequence[tuple[Subject, Any]], findings: Findings) -> _Plan:
    world = World(suite, "check", entry)
    system = world.installation = installation_for(world)
    plan, find = _Plan(world), cache(_match)
    for subject, scenario in scenarios:
        system.stores_meant, world.things = {}, Things()  # what the steps of the last scenario have named
        tags = set(map(str, scenario.effective_tags))
        promises, harmless = {*promise_ids(tags)} or {str(scenario.location)}, True  # a team's may have none
        plan.hits.append([])
        stopped: list[bool] = []
        when = " (only with --tags @nightly)" if "nightly" in tags else ""
        for step in (one for one in scenario.all_steps if one.step_type != "then"):
            sentence = worded_for(subject, suite.profile, step.name)
            match = find(step.step_type, sentence, step.filename)
            if match and not is_disruptive(match.func):
                continue
            harmless = False
            try:
                hits = step_faults.located(match, world)
            except Unknown:  # the run refuses the step, or injects nothing for it
                continue
            if hits is None:
                plan.undescribed.setdefault(sentence + when, set()).update(promises)
                stopped.append(False)
            elif hits:
                plan.hits[-1] += hits
                plan.promises.setdefault(key := (sentence + when, tuple(hits)), set()).update(promises)
                codes = [hindering(world, findings, hit, promises) for hit in hits]
                plan.hindrances.setdefault(key, set(codes[0])).intersection_update(*codes)
                stopped.append(all(codes))
        plan.hindered.append(bool(stopped) and stopped[0])
        if harmless and _may_break(scenario, subject, world, find):  # its tag says so
            plan.undescribed.setdefault(f"Scenario: {scenario.name}{when}", set()).update(promises)
    return plan


def _may_break(scenario: Any, subject: Subject, world: World, find: Callable[[str, str, str], Any]) -> bool:
    """Whether a scenario without a disruptive Given or When has a step that is not known to inject nothing."""
    worded = partial(worded_for, subject, world.suite.profile)
    matches = (find(step.step_type, worded(step.name), step.filename) for step in scenario.all_steps)
    return any(step_faults.located(match, world) is None for match in matches)


def _match(kind: str, sentence: str, file: str) -> Any:
    """Of a shipped step or one of a system; None for a workspace's own."""
    steps = (SimpleNamespace(step_type=kind, name=one, filename=file) for one in (sentence, *respelt(sentence)))
    return next(filter(None, map(registry.find_match, steps)), None)


def _lines(plan: _Plan, primaries: Mapping[str, str], dry: DryRuns | None, *, full: bool) -> list[str]:
    system, platform = plan.world.installation, plan.world.suite.platform
    if system.subject in primaries:  # its scenarios call it by its noun
        primaries = dict.fromkeys(system.profile.stores, primaries[system.subject])
    targets = Targets(system, primaries, full=full)
    places = NodeTargets(plan.world, targets)
    plan.mechanisms = Mechanisms(system, dry, installation_for(World(plan.world.suite, "check", "")))
    rows_of = partial(_rows, targets, places, plan.mechanisms)
    # Two entries may share their pods, as a sidecar does.
    rows = {key: dict.fromkeys(row for hit in key[1] for row in rows_of(hit)) for key in plan.promises}
    first, second = (max((len(row[n]) for some in rows.values() for row in some), default=0) for n in range(2))
    lines = [f"  {system.subject or _WHOLE}, in the namespace {system.namespace}"]
    for line in _pods(plan, targets, places):
        lines += textwrap.wrap(line, _WIDTH, initial_indent=" " * 4, subsequent_indent=" " * 8, break_on_hyphens=False)
    for key, promises in plan.promises.items():
        lines.append(f"    {_titled(key[0], promises)}")
        lines += [f"        {long:<{first}}  {how:<{second}}  {whom}" for long, how, whom in rows[key]]
        if codes := sorted(plan.hindrances[key]):
            lines.append(f"        not injected, because of {' '.join(f'[{code}]' for code in codes)}")
    if plan.undescribed:
        nodes = "" if system.profile.lacks.destructive or not platform.node_faults else ", any node"
        lines.append(f"    Not described; the guards allow any pod of the profile{nodes}, for up to {LONGEST_S:g} s:")
        lines += [f"        {_titled(*one)}" for one in plan.undescribed.items()]
    return lines


def _pods(plan: _Plan, targets: Targets, places: NodeTargets) -> list[str]:
    """Those of each workload, node and zone that may be hit."""
    hits = [hit for _, some in plan.promises for hit in some]
    named = [name for hit in hits if hit.whom not in (*PLACES, Whom.OTHER) for name in hit.entries]
    names = list(dict.fromkeys([*named, *(plan.world.installation.profile.entries if plan.undescribed else ())]))
    listed = names if targets.full else names[:_WORKLOADS]
    rest = [f"pods of {len(names) - len(listed)} more workloads (--full names them)"] if listed != names else []
    return [*dict.fromkeys(map(targets.with_nodes, listed)), *rest, *places.with_pods(hits), *places.in_answer(hits)]


def _titled(sentence: str, promises: set[str]) -> str:
    return f"{' '.join(sorted(promises))}: {sentence}"


def _rows(targets: Targets, places: NodeTargets, mechanisms: Mechanisms, hit: Hit) -> Iterator[Row]:
    long, only = f"{hit.seconds:g} s" if hit.seconds else "once", f"only if {hit.only}: " if hit.only else ""
    if hit.whom in PLACES:
        yield long, mechanisms.of(hit, ""), places.of(hit)
    elif hit.whom is Whom.OTHER:
        yield long, mechanisms.of(hit, ""), hit.target
    else:
        for name in hit.entries[:1] if hit.means is means.SWITCHOVER else hit.entries:
            yield long, mechanisms.of(hit, name), only + targets.among(hit, name)
