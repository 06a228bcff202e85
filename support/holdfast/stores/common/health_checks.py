"""Checks of a store before any fault: it has one primary, its replicas follow, and its settings lose no data."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace

from holdfast.base.english import the
from holdfast.base.errors import Broken, Skipped, Unknown
from holdfast.base.explanation import Advice, Complaint, Explanation
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.facts.attach import attach_text
from holdfast.facts.caveats import attach_caveat
from holdfast.findings import rules
from holdfast.findings.finding import Finding, Stops, as_findings, stopped_by
from holdfast.findings.printing import finding_report_lines
from holdfast.kube import ApiError
from holdfast.observer.clients.sql import SqlError
from holdfast.observer.observer import ObserverError, RespError
from holdfast.profiles.stores import NO_PODS
from holdfast.scenario.guards import safety
from holdfast.scenario.guards.failover_managers import SECOND_PRIMARY
from holdfast.scenario.guards.safety import MEMBER_QUERY_TIMEOUT_S
from holdfast.scenario.judging.blame import suggested_fixes
from holdfast.scenario.world import World
from holdfast.stores.common.base_store import BaseStore
from holdfast.stores.common.store import Leadership, Store
lazy from holdfast.scenario.injection.injector import not_injected_clause

# A fixed interval, because the usual backoff to 2 s could stay in step with labels that change every 2 s.
_POLL_INTERVAL_S = 0.5


@dataclass(frozen=True, slots=True)
class InspectedPrimary:
    """The store whose primary a step has looked up. Later steps query it again, in case the primary has changed."""

    store: Store


@dataclass(frozen=True, slots=True)
class InspectedMembers:
    """The store whose members a step has looked up."""

    store: BaseStore


def has_one_primary() -> ComplaintMatcher[Leadership]:
    """Match if all members and the failover manager agree on one primary."""
    return without_complaints("one primary that all sources agree on", lambda leadership: leadership.disputes)


def require_one_primary(world: World, store: Store, on_poll: Callable[[Leadership], None] | None = None) -> None:
    """Wait until the members and their failover manager agree on one primary. Raise Broken on a timeout.

    If a pod label marks the primary, the agreement must last a few seconds, because the label can flap. `on_poll` is
    called with the result of each poll.
    """
    limits = world.suite.limits
    steady_seconds = limits.steady if store.has_primary_label else 0.0

    def pause(deadline: Deadline) -> None:
        SYSTEM_CLOCK.sleep(deadline.left(at_most=_POLL_INTERVAL_S))

    def poll(deadline: Deadline) -> Leadership:
        leadership = store.leadership(deadline)
        if on_poll is not None:
            on_poll(leadership)
        return leadership

    reason = "The servers do not agree on a single primary"
    world.eventually(poll, has_one_primary(), limits.at_rest, reason, lasting=steady_seconds, pause=pause)


def require_one_primary_under_traffic(world: World, store: Store) -> None:
    """Raise Broken unless all members agree on one primary.

    If they agree only after the test traffic is stopped, holdfast overloaded the store, so raise Unknown instead.
    """
    polls: list[Leadership] = []
    try:
        require_one_primary(world, store, polls.append)
    except Broken as disputed:
        last_dispute = next((leadership for leadership in reversed(polls) if leadership.disputes), None)
        if last_dispute is not None and last_dispute.silent is not None and not last_dispute.silent:
            raise  # every member has responded, so the load is not the cause
        traffic = world.find_traffic()
        if not traffic:
            raise
        traffic.stop()
        require_one_primary(world, store)
        headline = (
            f"{the(store.name)} responds too slowly under this scenario's writes, so {not_injected_clause(world)}"
        )
        remedy = "Lower most_per_second in the profile, or raise the CPU limit of its pods."
        raise Unknown(Explanation(headline, remedies=[remedy])) from disputed


def has_replica_count(number: int) -> ComplaintMatcher[Leadership]:
    """Match if the primary has exactly this many replicas, and each could take over."""

    def complaints(leadership: Leadership) -> list[Complaint]:
        if leadership.copies != number:
            return [f"{leadership.copies} replicas instead of {number}", *leadership.gaps]
        return list(leadership.gaps)

    return without_complaints(f"{number} replicas that follow the primary", complaints)


def all_replicas_follow() -> ComplaintMatcher[Sequence[Complaint]]:
    """Match an empty list of replication problems, which means that every replica follows the primary."""
    return without_complaints("every other server replicating from the primary", lambda problems: problems)


def require_replicas_follow(world: World, store: Store) -> None:
    """Raise Broken unless every replica soon follows the primary. Raise Skipped for a store without pods."""
    if not store.entry.has_pods:
        raise Skipped(NO_PODS)
    world.eventually(
        store.unsettled, all_replicas_follow(), world.suite.limits.at_rest, "Not every replica follows the primary"
    )


def require_all_members_healthy(world: World, store: BaseStore) -> None:
    """Raise Broken unless every member is soon ready, responds, and has caught up."""
    is_healthy: ComplaintMatcher[Sequence[Complaint]] = without_complaints("every member ready and in sync", list)
    reason = f"A server of the {store.entry.noun} is missing or lagging"
    world.eventually(store.problems, is_healthy, world.suite.limits.at_rest, reason)


def has_no_data_loss_risks() -> ComplaintMatcher[Sequence[Complaint]]:
    """Match if no setting puts confirmed data at risk."""
    return without_complaints("no setting that loses confirmed data when one member fails", lambda risks: risks)


def require_safe_settings(world: World, store: BaseStore, whom: str = "the primary") -> None:
    """Raise Broken if the store's settings could lose confirmed writes when its primary fails.

    `whom` names the failing member in the error message. All findings are attached to the report.
    """

    def poll(deadline: Deadline) -> Sequence[Complaint]:
        # That finding is about the manager's record elsewhere, and proves nothing about these settings.
        return [finding for finding in store.findings(deadline, Stops.PRIMARY) if finding.rule is not SECOND_PRIMARY]

    reason = f"Confirmed data can be lost if {whom} fails"
    try:
        world.eventually(poll, has_no_data_loss_risks(), world.suite.limits.at_rest, reason)
    except Broken as broken:
        risks = [finding for finding in _attach_findings(store) if finding.rule.stops is Stops.PRIMARY]
        explanation = broken.explanation
        broken.explanation = replace(explanation, advice=explanation.advice + Advice(suggested_fixes(risks)))
        raise
    findings = _attach_findings(store)
    for restriction in stopped_by(findings, data_loss=store.system.profile.may_lose_data(store.name)):
        cause = next(finding for finding in findings if finding.rule.stops is restriction)
        attach_caveat(f"{the(store.name, 'The')}: {cause.line}. So {restriction.value}.")


def _attach_findings(store: BaseStore) -> list[Finding]:
    """Attach all of the store's findings to the report, and return them. Failing to read them changes no verdict."""
    findings: list[Finding] = []
    try:
        if store.entry.has_pods:
            findings += store.system.parts.state(store.name).findings()
        findings += store.findings(Deadline(MEMBER_QUERY_TIMEOUT_S))
    except (ApiError, ObserverError, SqlError, RespError, Unknown) as error:
        attach_text("Findings could not be read", str(error))
        return []
    if findings:
        loss_allowed = [store.name] if store.system.profile.may_lose_data(store.name) else []
        attach_text("Findings", "\n".join(finding_report_lines({store.name: findings}, data_loss=loss_allowed)))
    return findings


def reject_data_loss_risk(
    world: World, store: BaseStore, extra_risks: Callable[[], Sequence[str]] | None = None
) -> None:
    """Refuse to inject a fault (raise Refusal) if losing the primary could lose confirmed writes.

    `allow.data_loss` lifts this for the stores that it names. `extra_risks` returns further risks of this fault.
    """
    risks: Sequence[Finding] = ()
    if extra_risks is not None and not store.system.profile.may_lose_data(store.name):
        risks = as_findings(extra_risks(), rules.UNSAFE_SETTING)
    if not risks:
        risks = safety.blocking_findings(world, store, Stops.PRIMARY)
    if risks:
        raise safety.blocked_fault_error(world, store, risks, not_injected_clause(world))
