"""Builds the fault list of `holdfast profile check`: each fault's promises, step, duration, mechanism and targets."""

from __future__ import annotations

import textwrap
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cache, partial
from types import SimpleNamespace
from typing import Any, NoReturn

from holdfast.base.errors import Unknown
from holdfast.base.limits import Limits, extend_timeout
from holdfast.base.paths import is_user_feature
from holdfast.base.settings import settings_from
from holdfast.clusters.base import ClusterProvider
from holdfast.commands.profile_check.admission import mark_skipped
from holdfast.commands.profile_check.check import ProfileCheckResult, pods_line
from holdfast.commands.profile_check.fault_plan.blocking_findings import blocking_finding_codes
from holdfast.commands.profile_check.fault_plan.mechanisms import Mechanisms
from holdfast.commands.profile_check.fault_plan.node_targets import NodeTargets
from holdfast.commands.profile_check.fault_plan.targets import Targets
from holdfast.commands.profile_check.fault_plan.team_patterns import team_may_define
from holdfast.discovery.namespace import call_concurrently
from holdfast.faults import means
from holdfast.faults.guards import MAX_FAULT_DURATION_S
from holdfast.findings.finding import Finding
from holdfast.kube import ApiError, Unreachable
from holdfast.language import step_faults, vocabulary
from holdfast.language.grammar import is_disruptive
from holdfast.language.own_steps import registry
from holdfast.language.spelling import spelling_variants
from holdfast.observer.observer import Observer
from holdfast.platforms.base import Platform
from holdfast.profiles import Profile
from holdfast.profiles.systems import systems_in
from holdfast.runner.dry_runs import DryRuns
from holdfast.runner.feature_targets import FeatureTarget, substitute_store
from holdfast.runner.installations import installation_for
from holdfast.runner.kubernetes_platform import KubernetesPlatform
from holdfast.runner.tags import promise_ids
from holdfast.scenario.injection.hits import NODE_TARGETS, Hit, Whom
from holdfast.scenario.suite import Lazy, Suite
from holdfast.scenario.world import Things, World

_MAX_ENTRIES = 8  # stores and websites listed without --full; each needs a few execs in its pods
_MAX_WORKLOADS = 16  # per store or website
_BATCH_TIMEOUT_S = 60.0  # a healthy cluster takes a few seconds
WHOLE_PROFILE = "scenarios about the whole profile"
HEADING = "Faults, with longest duration, mechanism and targets (a run rejects any fault that exceeds these):"
_WIDTH = 120  # of the lists of pods

Findings = Mapping[str, Sequence[Finding]]
Row = tuple[str, str, str]  # the longest duration, the mechanism, the targets


@dataclass(slots=True)
class FaultPlan:
    """The faults of one store or website, or of the scenarios about the whole profile."""

    world: World
    promises: dict[tuple[str, tuple[Hit, ...]], set[str]] = field(default_factory=dict)  # by step text and its hits
    undeclared: dict[str, set[str]] = field(default_factory=dict)  # step without declared targets -> promises
    hits: list[list[Hit]] = field(default_factory=list)  # per scenario
    blocked: list[bool] = field(default_factory=list)  # per scenario: whether findings block its first fault
    blocking_codes: dict[tuple[str, tuple[Hit, ...]], set[str]] = field(default_factory=dict)  # keyed like `promises`
    mechanisms: Mechanisms | None = None  # set when the plan is rendered


def add_fault_list(
    checked: ProfileCheckResult,
    platform: ClusterProvider,
    observer: Observer | str,
    *,
    full: bool = False,
    dry: DryRuns | None = None,
) -> ProfileCheckResult:
    """Return `checked` with the list of faults added, and with scenarios marked as skipped if their faults would be.

    This changes nothing in the cluster, and runs none of the workspace's Python.
    """
    profile, cluster = checked.profile, checked.snapshot
    if profile is None or cluster is None or not checked.disruptive:
        return checked
    by_entry: dict[str, list[tuple[FeatureTarget, Any]]] = {}
    for target, scenario in checked.disruptive:
        by_entry.setdefault(target.entry, []).append((target, scenario))
    entries = sorted(by_entry, key=bool)  # a team's own scenarios are never among those that are left out
    listed, omitted = (entries, []) if full else (entries[:_MAX_ENTRIES], entries[_MAX_ENTRIES:])
    suite = suite_for_listing(profile, KubernetesPlatform(cluster, platform), observer)
    with vocabulary.temporary_scope(scope_of(profile)):
        plans = {entry: plan_faults(suite, entry, by_entry[entry], checked.findings) for entry in listed}
    lines = [HEADING]
    for first in range(0, len(listed), _MAX_ENTRIES):
        batch = listed[first : first + _MAX_ENTRIES]
        tasks = {entry: partial(_render_plan, plans[entry], checked.primaries, dry, full=full) for entry in batch}
        for entry, rendered in call_concurrently(tasks, extend_timeout(_BATCH_TIMEOUT_S)).items():
            if isinstance(rendered, ApiError):
                remedy = ". On a slow cluster, set HOLDFAST_PATIENCE=3." if isinstance(rendered, Unreachable) else ""
                lines.append(f"  {entry or WHOLE_PROFILE}: its faults could not be listed ({rendered}){remedy}")
            else:
                lines += rendered
    if omitted:
        lines.append(f"  {len(omitted)} more stores and websites are not shown. Use `holdfast profile check --full`.")
    caveats: dict[str, None] = {}
    blocked_count = 0
    reasons_by_entry: dict[str, Iterator[str]] = {}
    for entry, plan in plans.items():
        if plan.mechanisms:
            caveats.update(plan.mechanisms.caveats)
        skip_reasons = _skip_reasons(plan)
        blocked_count += sum(blocked and not reason for blocked, reason in zip(plan.blocked, skip_reasons, strict=True))
        reasons_by_entry[entry] = iter(skip_reasons)
    # Put the reasons back into the order of the scenarios. Omitted entries and harmless scenarios have none.
    disruptive_reasons = (next(reasons_by_entry.get(target.entry, iter(())), "") for target, _ in checked.disruptive)
    reasons = [next(disruptive_reasons) if tags & step_faults.FAULT_TAGS else "" for _, tags in checked.runnable]
    if any(reasons):
        checked = mark_skipped(checked, reasons)
    spared = set() if omitted else _spared_workloads(list(plans.values()))
    spared_lines = {pods_line(name, entry.name) for name, entry in profile.entries.items() if entry.name in spared}
    stopped_lines = [line for line in checked.disruption_lines if line not in spared_lines]
    return replace(
        checked,
        disruption_lines=stopped_lines,
        faults=lines,
        blocked_count=blocked_count,
        caveats=[*checked.caveats, *caveats],
    )


def suite_for_listing(profile: Profile, platform: Platform, observer: Observer | str) -> Suite:
    """Return a `Suite` that can neither start an observer nor inject a fault."""
    get_observer = (lambda: observer) if isinstance(observer, Observer) else _raise_unavailable
    return Suite(settings_from(), profile, platform, Limits(), Lazy(get_observer), Lazy(_raise_unavailable))


def _spared_workloads(plans: Sequence[FaultPlan]) -> set[str]:
    """Return the workloads that only skipped faults aim at, or none if some fault could reach any pod."""
    skipped: set[str] = set()
    reached: set[str] = set()
    for plan in plans:
        if plan.undeclared or plan.mechanisms is None:
            return set()
        entries = plan.world.installation.profile.entries
        for hits in plan.hits:
            for hit in hits:
                if hit.whom in (*NODE_TARGETS, Whom.OTHER):
                    return set()
                workloads = {entries[name].name for name in hit.entries if name in entries}
                if hits[0] in plan.mechanisms.denied and not hits[0].only and hits[0].whom is not Whom.IN_TURN:
                    skipped.update(workloads)
                else:
                    reached.update(workloads)
    return skipped - reached


def _skip_reasons(plan: FaultPlan) -> list[str]:
    """Return, for each scenario of the plan, why a run would skip its fault, or "" if it would not."""
    denied = dict(plan.mechanisms.denied) if plan.mechanisms else {}
    return [next((denied[hit] for hit in hits if hit in denied and not hit.only), "") for hits in plan.hits]


def scope_of(profile: Profile) -> vocabulary.StepScope:
    """Return the steps and parameter values that are available to this profile, except the workspace's own."""
    return vocabulary.with_nouns(
        vocabulary.StepScope([profile], systems_in(profile.promises), folders=profile.promises)
    )


def _raise_unavailable() -> NoReturn:
    """Raise Unknown. This replaces the observer and the fault injector, which listing faults must not start."""
    raise Unknown("holdfast cannot install the observer or inject a fault while it only lists faults")


def plan_faults(
    suite: Suite, entry: str, scenarios: Sequence[tuple[FeatureTarget, Any]], findings: Findings
) -> FaultPlan:
    """Collect the faults that the steps of these scenarios declare for one profile entry, without running them."""
    world = World(suite, "check", entry)
    system = world.installation = installation_for(world)
    plan, find_match = FaultPlan(world), cache(_find_step_match)
    for target, scenario in scenarios:
        system.store_names_by_noun, world.things = {}, Things()  # reset what the previous scenario has set
        tags = set(map(str, scenario.effective_tags))
        promises = set(promise_ids(tags)) or {str(scenario.location)}  # a team's scenario may have no promise id
        harmless = True
        plan.hits.append([])
        blocked_steps: list[bool] = []
        suffix = " (only with --tags @nightly)" if "nightly" in tags else ""
        for step in scenario.all_steps:
            if step.step_type == "then":
                continue
            step_text = substitute_store(target, suite.profile, step.name)
            match = find_match(step.step_type, step_text, step.filename)
            if match and not is_disruptive(match.func):
                continue
            harmless = False
            try:
                hits = step_faults.resolve_step_faults(match, world)
            except Unknown:  # the run refuses the step, or injects nothing for it
                continue
            if hits is None:
                plan.undeclared.setdefault(step_text + suffix, set()).update(promises)
                blocked_steps.append(False)
            elif hits:
                plan.hits[-1] += hits
                key = (step_text + suffix, tuple(hits))
                plan.promises.setdefault(key, set()).update(promises)
                codes = [blocking_finding_codes(world, findings, hit, promises) for hit in hits]
                plan.blocking_codes.setdefault(key, set(codes[0])).intersection_update(*codes)
                blocked_steps.append(all(codes))
        plan.blocked.append(bool(blocked_steps) and blocked_steps[0])
        if harmless and _has_undeclared_step(scenario, target, world, find_match):  # it is tagged as disruptive
            plan.undeclared.setdefault(f"Scenario: {scenario.name}{suffix}", set()).update(promises)
    return plan


def _has_undeclared_step(
    scenario: Any, target: FeatureTarget, world: World, find_match: Callable[[str, str, str], Any]
) -> bool:
    """Return whether any step of the scenario does not declare its faults, and so might inject one."""
    with_store_name = partial(substitute_store, target, world.suite.profile)
    matches = (find_match(step.step_type, with_store_name(step.name), step.filename) for step in scenario.all_steps)
    return any(step_faults.resolve_step_faults(match, world) is None for match in matches)


def _find_step_match(kind: str, step_text: str, file: str) -> Any:
    """Return behave's match for a step, or None if neither holdfast nor an example system defines it.

    It is also None if a team's own step may take the line in a run.
    """
    steps = [
        SimpleNamespace(step_type=kind, name=spelling, filename=file)
        for spelling in (step_text, *spelling_variants(step_text))
    ]
    if is_user_feature(file) and any(team_may_define(step.name, file, kind) for step in steps):
        return None
    return next(filter(None, map(registry.find_match, steps)), None)


def _render_plan(plan: FaultPlan, primaries: Mapping[str, str], dry: DryRuns | None, *, full: bool) -> list[str]:
    """Return the printed lines for one store or website: its pods, then a table of faults under each step."""
    system, platform = plan.world.installation, plan.world.suite.platform
    if system.subject in primaries:  # within a scenario, the store has a generic name such as "database"
        primaries = dict.fromkeys(system.profile.stores, primaries[system.subject])
    targets = Targets(system, primaries, full=full)
    node_targets = NodeTargets(plan.world, targets)
    plan.mechanisms = Mechanisms(system, dry, installation_for(World(plan.world.suite, "check", "")))
    rows_of = partial(_table_rows, targets, node_targets, plan.mechanisms)
    # Two entries may share their pods, as a sidecar does.
    rows: dict[tuple[str, tuple[Hit, ...]], dict[Row, None]] = {}
    duration_width = mechanism_width = 0
    for key in plan.promises:
        rows[key] = {}
        for hit in key[1]:
            rows[key].update(dict.fromkeys(rows_of(hit)))
        for duration, mechanism, _ in rows[key]:
            duration_width = max(duration_width, len(duration))
            mechanism_width = max(mechanism_width, len(mechanism))
    lines = [f"  {system.subject or WHOLE_PROFILE}, in the namespace {system.namespace}"]
    for line in _pod_lines(plan, targets, node_targets):
        lines += textwrap.wrap(line, _WIDTH, initial_indent=" " * 4, subsequent_indent=" " * 8, break_on_hyphens=False)
    for key, promises in plan.promises.items():
        lines.append(f"    {with_promise_ids(key[0], promises)}")
        for duration, mechanism, target in rows[key]:
            lines.append(f"        {duration:<{duration_width}}  {mechanism:<{mechanism_width}}  {target}")
        if codes := sorted(plan.blocking_codes[key]):
            lines.append(f"        not injected, because of {' '.join(f'[{code}]' for code in codes)}")
    if plan.undeclared:
        nodes = "" if system.profile.lacks.destructive or not platform.node_faults else ", any node"
        lines.append(
            f"    No declared targets; these may hit any pod of the profile{nodes}, "
            f"for up to {MAX_FAULT_DURATION_S:g} s:"
        )
        lines += [f"        {with_promise_ids(step_text, promises)}" for step_text, promises in plan.undeclared.items()]
    return lines


def _pod_lines(plan: FaultPlan, targets: Targets, node_targets: NodeTargets) -> list[str]:
    """Return lines that list the pods of each workload, node and zone that the plan's faults may hit."""
    hits: list[Hit] = []
    for _, step_hits in plan.promises:
        hits.extend(step_hits)
    names: list[str] = []
    for hit in hits:
        if hit.whom not in (*NODE_TARGETS, Whom.OTHER):
            names.extend(hit.entries)
    if plan.undeclared:
        names.extend(plan.world.installation.profile.entries)
    names = list(dict.fromkeys(names))
    listed = names if targets.full else names[:_MAX_WORKLOADS]
    rest = [f"pods of {len(names) - len(listed)} more workloads (--full names them)"] if listed != names else []
    return [
        *dict.fromkeys(map(targets.pod_line, listed)),
        *rest,
        *node_targets.pod_lines(hits),
        *node_targets.cordon_warnings(hits),
    ]


def with_promise_ids(step_text: str, promises: set[str]) -> str:
    """Return the step's text, prefixed with the sorted promise ids."""
    return f"{' '.join(sorted(promises))}: {step_text}"


def _table_rows(targets: Targets, node_targets: NodeTargets, mechanisms: Mechanisms, hit: Hit) -> Iterator[Row]:
    """Yield a row (duration, mechanism, targets) for each target of a planned fault."""
    duration = f"{hit.seconds:g} s" if hit.seconds else "once"
    condition = f"only if {hit.only}: " if hit.only else ""
    if hit.whom in NODE_TARGETS:
        yield duration, mechanisms.describe_node_fault(hit, node_targets), node_targets.describe(hit)
    elif hit.whom is Whom.OTHER:
        yield duration, mechanisms.describe(hit, ""), hit.target
    else:
        for name in hit.entries[:1] if hit.means is means.SWITCHOVER else hit.entries:
            yield duration, mechanisms.describe(hit, name), condition + targets.describe(hit, name)
