"""Set-up and tear-down of a run and of each scenario. behave's hooks call these functions."""

from __future__ import annotations

import contextlib
import itertools
import os
import signal
import sys
from collections.abc import Callable, Mapping, Sequence
from contextlib import nullcontext
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any, NoReturn

from holdfast.base.cleaning import raise_cleanup_errors
from holdfast.base.errors import ExitCode, Refusal, Unknown
from holdfast.base.explanation import Complaint
from holdfast.base.interrupts import defer_signals, is_stopping, raise_keyboard_interrupt
from holdfast.base.limits import Limits
from holdfast.base.settings import RunSettings, settings_from
from holdfast.base.waiting import excluded_from_timeouts
from holdfast.checks.maintenance import require_drained_node_exists
from holdfast.facts.attach import attach_all, attach_text
from holdfast.facts.caveats import attach_caveat
from holdfast.facts.folders import is_watch_run, results_dir
from holdfast.faults.stop import StopMonitor
from holdfast.findings.commands import holdfast_test
from holdfast.kube import ApiError
from holdfast.observer.observer import Observer
from holdfast.platforms.base import Platform
from holdfast.profiles import Profile
from holdfast.profiles.subject import narrow_profile
from holdfast.report.environment import FULL_RUN_COMMAND_PROPERTY, LEFTOVER_DATA_PROPERTY
from holdfast.report.formatter import add_checked_promises, add_diagnosed_causes, add_known_defects, flaky_pass_message
from holdfast.report.report import write_environment
from holdfast.runner import on_request, order
from holdfast.runner.agreed_limits import known_defects
from holdfast.runner.cluster_setup import create_stop_watch
from holdfast.runner.empty_run_guard import NothingRunGuard
from holdfast.runner.feature_targets import FeatureTarget, expand_for_targets, target_of_feature
from holdfast.runner.installations import installation_for, mask_variables
from holdfast.runner.needs import effective_needs, why_subject_is_protected
from holdfast.runner.platform_choice import choose_and_export
from holdfast.runner.tags import needs, promise_ids, why_disabled
from holdfast.runner.timelines import publish_timeline
from holdfast.runner.versions import versions_of
from holdfast.scenario.cleanup import interrupted
from holdfast.scenario.cleanup.drift import snapshot_config
from holdfast.scenario.durations import await_stated_durations
from holdfast.scenario.incident import Incident
from holdfast.scenario.injection.injector import find_injector, is_fault_ongoing, unexplained_restarts
from holdfast.scenario.suite import FaultSession, Lazy, Suite
from holdfast.scenario.traffic.traffic_guard import TrafficFails, guard_of
from holdfast.scenario.world import World
lazy from holdfast.checks.diagnosis import describe_faults_of_other_runs, known_causes, logged_errors
lazy from holdfast.checks.outage_causes import diagnose_outages
lazy from holdfast.report.chat import announcements
lazy from holdfast.runner.host_cpu import CpuTicks
lazy from holdfast.scenario.judging.outages import publish
lazy from holdfast.watch.change import ChangeIncident

_SCENARIO_NUMBERS = itertools.count(1)  # of the scenarios of this process


def features_for_targets(features: Sequence[Any], config: Any) -> list[Any]:
    """Return a copy of each feature for each of its targets, and print which selected features have no target.

    Raises Refusal if a profile or limit is invalid, or if the cluster must be queried for its systems and does not
    respond.
    """
    chosen = choose_and_export(lambda line: sys.stdout.write(f"{line}\n"))
    profiles = chosen.tested_profiles()
    expanded = expand_for_targets(features, profiles)
    if unrequested := on_request.deselect_unrequested(expanded, profiles, config):
        sys.stdout.write(f"Left out, because {on_request.REASON}: {', '.join(unrequested)}.\n")
    hooks = chosen.hooks
    deploy_problems = {
        name: hooks.why_not_deployed(name) for name in {target_of_feature(feature).profile for feature in expanded}
    }
    for feature in expanded:
        if reason := deploy_problems[target_of_feature(feature).profile]:
            feature.subject = replace(target_of_feature(feature), skip_reason=reason, unpromised_folder="")
    selected = [target_of_feature(feature) for feature in expanded if order.selected_scenario_tags([feature], config)]
    sys.stdout.write("".join(f"Skipped: {reason}.\n" for reason in _reasons_for_skipping(selected)))
    return expanded


def _reasons_for_skipping(targets: Sequence[FeatureTarget]) -> list[str]:
    """Return the distinct texts to print after "Skipped:" for features that have no target.

    If several folders are covered by no profile, a single text lists them all.
    """
    folder_by_reason = {target.skip_reason: target.unpromised_folder for target in targets if target.skip_reason}
    folders = [folder for folder in folder_by_reason.values() if folder]
    if len(folders) <= 1:
        return list(folder_by_reason)
    other_reasons = [reason for reason, folder in folder_by_reason.items() if not folder]
    return [f"the features that no profile of this run covers ({', '.join(folders)})", *other_reasons]


def start_run(features: Sequence[Any], config: Any) -> Mapping[str, Suite]:
    """Start the run, and return a `Suite` for each profile that has selected scenarios, by the profile's name.

    Raises Refusal within five seconds if the run cannot start.
    """
    signal.signal(signal.SIGTERM, raise_keyboard_interrupt)
    settings = settings_from()
    chosen = choose_and_export(lambda line: sys.stdout.write(f"{line}\n"))
    profiles = chosen.tested_profiles()
    limits = Limits().scaled(settings.patience)
    platform = chosen.connect(limits.connect)
    suites: dict[str, Suite] = {}
    tags = _tags_by_profile(features, profiles, config)

    def create_observer() -> Observer:
        """Install the observer. This often happens inside a timed wait, whose clock is paused meanwhile.

        After a fault the clock keeps running, because the wait may be measuring a promise.
        """
        with nullcontext() if any(suite.faults.cached_value for suite in suites.values()) else excluded_from_timeouts():
            return platform.start_observer([suite.profile for suite in suites.values()], settings.run, limits)

    observer = Lazy(create_observer)
    for name, scenario_tags in tags.items():
        mask_variables(profiles[name])
        profile = platform.prepare(profiles[name], scenario_tags)
        stop_monitor = create_stop_watch(platform, profile, [profiles[other] for other in tags], observer)
        faults = _lazy_fault_session(platform, profile, limits, settings, stop_monitor)
        notices = _leftover_notices(platform, profile, settings.run)
        suites[name] = Suite(
            settings, profile, platform, limits, observer, faults, stop=stop_monitor, leftover_notices=notices
        )
    scenarios = list(itertools.chain.from_iterable(tags.values()))
    platform.begin_run({name: suite.profile for name, suite in suites.items()}, scenarios, settings.run)
    config.reporters.append(NothingRunGuard(config))
    write_environment(results_dir(), environment_properties(suites) | versions_of(features, suites))
    titles = ", ".join(dict.fromkeys(suite.profile.title for suite in suites.values()))
    patience = "" if settings.patience == 1 else f", with timeouts multiplied by {settings.patience:g}"
    sys.stdout.write(f"Run {settings.run}: {titles} {platform.location}{patience}.\n")
    all_notices = itertools.chain.from_iterable(suite.leftover_notices for suite in suites.values())
    if notices := list(dict.fromkeys(all_notices)):
        sys.stdout.write("".join(f"Note: {line}\n" for line in notices))
        write_environment(results_dir(), {LEFTOVER_DATA_PROPERTY: " ".join(notices)})
    return suites


def _leftover_notices(platform: Platform, profile: Profile, run: str) -> list[str]:
    """Return messages about test data that earlier runs have left behind in the profile's system."""
    try:
        return platform.leftovers(profile).notices(run)
    except (ApiError, OSError) as error:
        return [f"Could not check whether earlier runs have left test data: {error}"]


def suite_of(suites: Mapping[str, Suite], subject: FeatureTarget) -> Suite:
    """Return the `Suite` of a target's profile, or the first one if the target has no profile."""
    return suites.get(subject.profile) or next(iter(suites.values()))


def exit_with_refusal(refusal: Refusal) -> NoReturn:
    """Print why the run cannot start, and exit at once with that error's code, without a traceback or summary.

    sys.exit would not work: behave would catch it, print its summary and exit with 1.
    """
    sys.stdout.flush()
    sys.stderr.write(f"{refusal}\n")
    sys.stderr.flush()
    os._exit(int(refusal.exit_code))


def reason_to_skip(suite: Suite, tags: set[str], subject: str = "") -> str:
    """Return why a scenario with these tags must be skipped, whatever --tags says, or "" if it can run.

    `subject` names the store or website that it tests. It is empty for the whole platform.
    """
    reason, profile = why_disabled(tags, datetime.now(UTC).date()), narrow_profile(suite.profile, subject)
    need_names = [need.name.removeprefix("needs.") for need in effective_needs(needs(tags))]
    reason = reason or suite.platform.why_skipped(profile, tags, need_names, suite.run)
    return reason or why_subject_is_protected(suite.profile, subject, tags)


def begin_scenario(suite: Suite, tags: set[str], subject: str = "") -> World:
    """Create the `World` for a scenario. `subject` names the store or website to test, or is "" for the platform."""
    if tags & {"disruptive", "destructive"}:
        suite.stop.require_run_not_stopped()
    first_promise = next(iter(promise_ids(tags)), "none").replace("-", "").lower()
    # The worker and the counter keep the name unique, even if two scenarios of one promise run at once.
    name = f"{first_promise}w{suite.settings.worker}n{next(_SCENARIO_NUMBERS)}"
    world = World(suite, name, subject, changes_before=len(suite.platform.changes), tags=frozenset(tags))
    world.installation = installation_for(world)
    if suite.platform.runs_on_this_host:
        world.things.put(CpuTicks.now())
    add_known_defects(known_defects(suite.profile, tags, datetime.now(UTC).date()))
    world.contradiction = flaky_pass_message(lambda: _configuration_snapshot(world))
    return world


def _configuration_snapshot(world: World) -> str:
    """Return the configuration of the scenario's target as text, to compare between attempts.

    It is read once for each target, before any fault.
    """
    cached, suite = world.suite.initial_configs, world.suite
    if world.subject not in cached:
        related = suite.platform.related_configuration(world.installation.profile)
        cached[world.subject] = f"{suite.profile!r} {snapshot_config(world.installation)} {related}"
    return cached[world.subject]


def validate_step_result(suite: Suite, step: Any, world: World | None = None) -> None:
    """Discard a step's result and raise Refusal if the run has lost its Lease, or its drained node was deleted."""
    try:
        suite.check_lease()
        if world:
            require_drained_node_exists(world, scenario_failed=step.exception is not None)
    except Refusal:
        step.exception = step.error_message = None  # behave keeps the first error: it would count as a broken promise
        raise


def validate_traffic(world: World, step: Any) -> None:
    """Raise Refusal if the test traffic was stopped for failing, unless the step has a valid error of its own.

    The step's error is discarded if holdfast's own traffic overloaded the target.
    """
    try:
        guard_of(world).require_running()
    except TrafficFails as refusal:
        if step.exception is None or (refusal.caused_by_own_load and not isinstance(step.exception, TrafficFails)):
            step.exception = step.error_message = None
            raise


def finish_scenario(world: World, *, failed: bool, abort: Callable[[str], object]) -> None:
    """End a scenario: collect diagnostics, then clean up. Raise the first error of the clean-up or its checks.

    Ctrl-C does not interrupt the clean-up. `abort` is called afterwards instead, so that no other scenario runs.
    """
    if not failed:
        _wait_out_durations(world, abort)
    with defer_signals(abort):
        try:
            _diagnose_and_clean_up(world, failed=failed)
        except Refusal as refusal:
            if refusal.exit_code == ExitCode.INTERRUPTED:
                abort(refusal.problem)
            raise


def _wait_out_durations(world: World, abort: Callable[[str], object]) -> None:
    """Wait out the durations that the scenario's steps state.

    Ctrl-C aborts the run, but the clean-up still follows.
    """
    try:
        with contextlib.suppress(Refusal):  # `_diagnose_and_clean_up` raises it again
            await_stated_durations(world)
    except KeyboardInterrupt:
        abort("KeyboardInterrupt")


def _diagnose_and_clean_up(world: World, *, failed: bool) -> None:
    """Collect diagnostics after a failure, run the clean-ups, attach their logs, and raise the first error."""
    world.suite.stop.begin_clean_up()
    if is_stopping():  # evidence would only delay the revert
        interrupted.end_traffic(world)
    elif failed:
        _collect_diagnostics(world)
    keep = world.suite.settings.keep
    clean_up_results = world.clean_ups.run(keep=keep == "all" or (keep == "failed" and failed))
    _publish_outages(world)
    publish_timeline(world)
    for notice in world.suite.leftover_notices:
        attach_caveat(notice)
    changes = world.suite.platform.changes[world.changes_before :]
    if changes:
        attach_text("What holdfast changed in the cluster", "\n".join(changes))
    if world.remarks:
        attach_text("Remarks", "\n".join(world.remarks))
    if clean_up_results:
        attach_text("Clean-up", "\n".join(map(str, clean_up_results)))
    any_failure = failed or bool(world.contradiction) or any(entry.error for entry in clean_up_results)
    require_drained_node_exists(world, scenario_failed=any_failure)
    # A scenario that failed for another reason is no evidence that an invariant holds.
    add_checked_promises(promise for promise, kept in world.invariants.items() if not (kept and any_failure))
    world.suite.check_lease()
    raise_cleanup_errors(clean_up_results)
    world.suite.stop.raise_if_stopped(even_during_clean_up=True)
    if world.contradiction and not failed:
        raise Unknown(world.contradiction)


def _publish_outages(world: World) -> None:
    """Add the outages that the scenario's traffic has measured to the report."""
    incident, injector = world.find_incident(Incident), find_injector(world)
    traffic = world.find_traffic()
    if incident and incident.traffic is not traffic:
        publish(incident.traffic, fault_injected=True)
    if traffic:
        publish(traffic, fault_injected=bool(injector and injector.has_injected))


def end_run(suites: Mapping[str, Suite]) -> None:
    """End the run: release any Lease that it holds, and let the platform remove what the run has started."""
    with contextlib.ExitStack() as ending:
        for platform in {suite.platform for suite in suites.values()}:
            ending.callback(platform.end_run)
        for suite in suites.values():
            if suite.faults.cached_value:
                suite.faults.cached_value.release()


def environment_properties(suites: Mapping[str, Suite]) -> dict[str, str]:
    """Return the properties for the report's environment page: profiles, platform, settings and command."""
    suite = next(iter(suites.values()))
    return {
        "profile": ", ".join(suites),
        **suite.platform.properties(),
        **dict(line.split(" ", 1) for line in suite.settings.lines()),
        "limits": "; ".join(suite.limits.lines()),
        FULL_RUN_COMMAND_PROPERTY: holdfast_test(),
    }


def _tags_by_profile(
    features: Sequence[Any], profiles: Mapping[str, Profile], config: Any
) -> Mapping[str, list[set[str]]]:
    """Return the tags of each selected scenario, grouped by profile. The result has at least one profile."""
    default_profile = next(iter(profiles))
    tags_by_profile: dict[str, list[set[str]]] = {}
    for feature in features:
        target = target_of_feature(feature)
        if not target.skip_reason and (tags := order.selected_scenario_tags([feature], config)):
            tags_by_profile.setdefault(target.profile or default_profile, []).extend(tags)
    return tags_by_profile or {default_profile: []}


def _lazy_fault_session(
    platform: Platform, profile: Profile, limits: Limits, settings: RunSettings, stop_monitor: StopMonitor
) -> Lazy[FaultSession]:
    """Return a fault session that is opened on first use, and then warns the chat that faults are starting."""

    def open_session() -> FaultSession:
        session = platform.open_faults(profile, settings, limits, stop_monitor)
        target = platform.fault_location(profile)
        with contextlib.suppress(OSError):  # the caller must get the session, or nobody would release it
            announcements.queue_message(
                f"Faults begin: run {settings.run} breaks things on purpose {target}. holdfast halt stops it."
            )
        return session

    return Lazy(open_session)


def _collect_diagnostics(world: World) -> None:
    """Attach a diagnosis and the state of the platform to the result of a failed scenario."""
    _diagnose_platform(world)
    try:
        attach_all(world.suite.platform.diagnostics(world.suite.profile))
    except Exception as error:  # evidence must never hide what went wrong before it
        attach_text("Diagnostics could not be collected", f"{type(error).__name__}: {error}")


def _diagnose_platform(world: World) -> None:
    """Inspect the platform for likely causes of a failure, and add them to the scenario's result."""
    try:
        causes: list[Complaint] = [*describe_faults_of_other_runs(world.installation), *unexplained_restarts(world)]
        problems = known_causes(world.installation)
        is_change = isinstance(world.find_incident(Incident), ChangeIncident)  # its steps have named the causes
        if is_change or is_fault_ongoing(world):  # what was found may be intended
            meanwhile = problems
        else:
            causes += problems
            meanwhile = []
        if not is_change:
            for traffic in world.all_traffic:
                found = diagnose_outages(world, traffic)  # the label "Meanwhile" already says when
                meanwhile += [str(each).removeprefix("at the same time, ") for each in found]
        if not (causes or meanwhile or is_fault_ongoing(world)):
            meanwhile += logged_errors(world.installation)
    except Exception as error:  # a diagnosis must never hide what went wrong before it
        attach_text("The platform could not be diagnosed", f"{type(error).__name__}: {error}")
        return
    # Running a watch again would repeat its change, which is also what keeps a local cluster busy.
    if not is_watch_run() and (ticks_at_start := world.things.find(CpuTicks)):
        meanwhile = [*ticks_at_start.shortage_since(), *meanwhile]
    add_diagnosed_causes(causes, meanwhile)
    searched = "workloads, Services, autoscalers, failover or NetworkPolicies"
    if not world.suite.platform.is_kubernetes:
        searched = "what holdfast can see of the system"
    lines = "\n".join(map(str, [*causes, *meanwhile]))
    attach_text("Diagnosis of the platform", lines or f"No cause was found in {searched}.")
