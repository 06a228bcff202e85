"""The fault list of `holdfast profile check` for a profile without `cluster`."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace

from holdfast.base.errors import Refusal, Skipped
from holdfast.commands.profile_check.admission import mark_skipped
from holdfast.commands.profile_check.check import ProfileCheckResult
from holdfast.commands.profile_check.fault_plan import listing
from holdfast.commands.profile_check.fault_plan.targets import Targets
from holdfast.faults import means
from holdfast.language import step_faults, vocabulary
from holdfast.observer.observer import Observer
from holdfast.platforms.base import Platform
from holdfast.platforms.compose.faults.builder import ComposeFaults
from holdfast.platforms.compose.faults.plan import predict
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.platform.installation import Installation


@dataclass(slots=True)
class _Answers:
    """What the platform says about the planned faults."""

    skipped: dict[Hit, str] = field(default_factory=dict)
    refusals: dict[str, Refusal] = field(default_factory=dict)

    def mechanism(self, system: Installation, hit: Hit, name: str) -> str:
        try:
            if hit.whom is Whom.OTHER and hit.means is not means.PROXY:  # such as a command of the profile
                return hit.means.mechanism
            faults = system.platform.faults
            assert isinstance(faults, ComposeFaults)  # a platform without faults has raised Skipped
            return predict(faults.project, system.profile, hit.means, name, hits_all=hit.whom is Whom.ALL).mechanism
        except Skipped as reason:
            self.skipped.setdefault(hit, str(reason))
            return "skipped"
        except Refusal as refusal:
            self.refusals[str(refusal)] = refusal
            return "refused"

    def skip_reason(self, hits: list[Hit]) -> str:
        return next((self.skipped[hit] for hit in hits if hit in self.skipped and not hit.only), "")


def add_fault_list(
    checked: ProfileCheckResult, platform: Platform, observer: Observer | str, *, full: bool
) -> ProfileCheckResult:
    """Return `checked` with the list of faults, and with the scenarios marked as skipped whose faults would be."""
    if checked.profile is None or not checked.disruptive:
        return checked
    suite = listing.suite_for_listing(checked.profile, platform, observer)
    lines = [listing.HEADING]
    reasons_by_entry: dict[str, Iterator[str]] = {}
    refusals: dict[str, Refusal] = {}
    blocked_count = 0
    for entry in dict.fromkeys(target.entry for target, _ in checked.disruptive):
        scenarios = [(target, scenario) for target, scenario in checked.disruptive if target.entry == entry]
        with vocabulary.temporary_scope(listing.scope_of(checked.profile)):
            plan = listing.plan_faults(suite, entry, scenarios, checked.findings)
        answers = _Answers()
        lines += _plan_lines(plan, answers, checked.primaries, full=full)
        reasons = [answers.skip_reason(hits) for hits in plan.hits]
        blocked_count += sum(blocked and not reason for blocked, reason in zip(plan.blocked, reasons, strict=True))
        reasons_by_entry[entry] = iter(reasons)
        refusals |= answers.refusals
    in_order = (next(reasons_by_entry[target.entry]) for target, _ in checked.disruptive)
    checked = mark_skipped(
        checked, [next(in_order) if tags & step_faults.FAULT_TAGS else "" for _, tags in checked.runnable]
    )
    faults = lines if checked.disruptive else []
    return replace(checked, faults=faults, blocked_count=blocked_count, refusals=list(refusals.values()))


def _plan_lines(plan: listing.FaultPlan, answers: _Answers, primaries: Mapping[str, str], *, full: bool) -> list[str]:
    system = plan.world.installation
    if system.subject in primaries:  # within a scenario, the store has a generic name such as "database"
        primaries = dict.fromkeys(system.profile.stores, primaries[system.subject])
    targets = Targets(system, primaries, full=full)
    lines = [f"  {system.subject or listing.WHOLE_PROFILE}"]
    for key, promises in plan.promises.items():
        step, hits = key
        rows = []
        for hit in hits:
            duration = f"{hit.seconds:g} s" if hit.seconds else "once"
            condition = f"only if {hit.only}: " if hit.only else ""
            for name in [""] if hit.whom is Whom.OTHER else hit.entries:
                mechanism = answers.mechanism(system, hit, name)
                rows.append(
                    f"{duration}  {mechanism}  {condition}{targets.describe(hit, name) if name else hit.target}"
                )
        if answers.skip_reason(list(hits)):
            continue
        lines.append(f"    {listing.with_promise_ids(step, promises)}")
        lines += [f"        {row}" for row in dict.fromkeys(rows)]
        if codes := sorted(plan.blocking_codes[key]):
            lines.append(f"        not injected, because of {' '.join(f'[{code}]' for code in codes)}")
    if plan.undeclared:
        lines.append("    No declared targets; these may hit any service of the profile that allows faults:")
        lines += [f"        {listing.with_promise_ids(step, ids)}" for step, ids in plan.undeclared.items()]
    return lines if lines[1:] else []
