"""What happens before and after: of the run, and of each scenario. `environment.py` only calls this."""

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

from holdfast.base.cleaning import raise_first
from holdfast.base.errors import ExitCode, Refusal, Unknown
from holdfast.base.explanation import complaint_text
from holdfast.base.interrupts import is_stopping, put_off, raised
from holdfast.base.limits import Limits
from holdfast.base.progress import Steps
from holdfast.base.settings import Settings, settings_from
from holdfast.base.waiting import not_counted
from holdfast.checks.diagnosis import faults_of_others, known_causes, logged_errors
from holdfast.checks.maintenance import demand_node
from holdfast.clusters import choice, lab, load_generator
from holdfast.clusters.base import ClusterProvider
from holdfast.clusters.choice import Choice
from holdfast.clusters.existing import EXISTING
from holdfast.faults.stop import StopWatch
from holdfast.findings.commands import holdfast_test
from holdfast.kube import ApiError, Cluster, NotFound
from holdfast.observer import leftovers, presence
from holdfast.observer.observer import Observer
from holdfast.profiles import Profile
from holdfast.profiles.live import completed
from holdfast.profiles.subject import about
from holdfast.report.attach import attach_all, attach_text
from holdfast.report.caveats import attach_caveat
from holdfast.report.chat import warning
from holdfast.report.diagnostics import collect
from holdfast.report.environment import COMMAND, LEFT
from holdfast.report.folders import results_dir
from holdfast.report.formatter import also_checked, contradiction, expect_red, explain
from holdfast.report.report import write_environment
from holdfast.runner import order, rbac
from holdfast.runner.agreed_limits import known_defects
from holdfast.runner.equipment import install_observer, open_fault_session, source_of_pods, stop_watch
from holdfast.runner.guard import NothingRunGuard
from holdfast.runner.installations import installation_for
from holdfast.runner.needs import Needs
from holdfast.runner.run_hooks import hooks_for
from holdfast.runner.steal import CpuTicks
from holdfast.runner.subjects import Subject, for_every_subject, subject_of
from holdfast.runner.tags import needs, promise_ids, waived
from holdfast.runner.versions import versions_of
from holdfast.scenario.cleanup import interrupted
from holdfast.scenario.cleanup.drift import arrangement, surroundings
from holdfast.scenario.durations import keep_durations
from holdfast.scenario.incident import Incident
from holdfast.scenario.injection.injector import fault_lasts, find_injector, unexplained_restarts
from holdfast.scenario.judging.outages import publish
from holdfast.scenario.suite import FaultSession, Lazy, Suite
from holdfast.scenario.traffic.traffic_guard import TrafficFails, guard_of
from holdfast.scenario.world import World

_NUMBERS = itertools.count(1)  # of the scenarios of this process


def for_whom(features: Sequence[Any], config: Any) -> list[Any]:
    """The features once for everybody who promises them; says which chosen ones nobody does.

    Raises Refusal for profiles and limits that cannot be meant, and when a cluster has to be asked who lives
    there and does not answer.
    """
    where = choice.settle(lambda line: sys.stdout.write(f"{line}\n"))
    found, hooks = for_every_subject(features, choice.settle_profiles(where)), hooks_for(where.platform)
    undelivered = {name: hooks.why_undelivered(name) for name in {subject_of(one).profile for one in found}}
    for feature in found:
        if reason := undelivered[subject_of(feature).profile]:
            feature.subject = replace(subject_of(feature), missing=reason, unpromised_folder="")
    selected = [subject_of(feature) for feature in found if order.chosen_tags([feature], config)]
    sys.stdout.write("".join(f"Skipped: {reason}.\n" for reason in _reasons_for_skipping(selected)))
    return found


def _reasons_for_skipping(subjects: Sequence[Subject]) -> list[str]:
    """Return each reason once. Several folders that no profile has share one line."""
    folder_by_reason = {subject.missing: subject.unpromised_folder for subject in subjects if subject.missing}
    folders = [folder for folder in folder_by_reason.values() if folder]
    if len(folders) <= 1:
        return list(folder_by_reason)
    other_reasons = [reason for reason, folder in folder_by_reason.items() if not folder]
    return [f"what no profile of this run has ({', '.join(folders)})", *other_reasons]


def start(features: Sequence[Any], config: Any) -> Mapping[str, Suite]:
    """The suite of each platform under test of which a chosen scenario speaks, by the name of its profile.

    Raises Refusal within five seconds when the run cannot go on at all.
    """
    signal.signal(signal.SIGTERM, raised)
    settings = settings_from()
    where = choice.settle(lambda line: sys.stdout.write(f"{line}\n"))
    profiles = choice.settle_profiles(where)
    limits = Limits().scaled(settings.patience)
    cluster = where.connect(limits.connect)
    source = source_of_pods(profiles.values(), where.platform, cluster)
    suites: dict[str, Suite] = {}
    tags = _tags_by_profile(features, profiles, config)

    def installed() -> Observer:
        """Often in the first poll of a wait. After a fault that wait may be a promise's, so all its time counts."""
        with nullcontext() if any(suite.faults.made for suite in suites.values()) else not_counted():
            return install_observer(cluster, source, limits, settings.run, [one.profile for one in suites.values()])

    observer = Lazy(installed)
    for name, chosen in tags.items():
        profile = _usable(profiles[name], cluster, where.platform, chosen).model_copy(update={"observer": source})
        watch = stop_watch(cluster, profile, [profiles[one] for one in tags], observer)
        faults = _faults(cluster, profile, limits, settings, where.platform, watch)
        left = _left_by_others(cluster, profile, settings.run)
        suites[name] = Suite(
            settings, profile, cluster, where.platform, limits, observer, faults, stop=watch, left=left
        )
    scenarios = [scenario for chosen in tags.values() for scenario in chosen]
    load_generator.build_if_needed(scenarios, cluster, Steps())
    hooks_for(where.platform).catch_up(scenarios, list(tags))
    config.reporters.append(NothingRunGuard(config))
    write_environment(results_dir(), describe(suites, where) | versions_of(features, suites))
    titles = ", ".join(dict.fromkeys(suite.profile.title for suite in suites.values()))
    patience = "" if settings.patience == 1 else f", with {settings.patience:g} times the usual patience"
    sys.stdout.write(f"Run {settings.run}: {titles} in {cluster.context}{patience}.\n")
    if left := list(dict.fromkeys(line for suite in suites.values() for line in suite.left)):
        sys.stdout.write("".join(f"Mind: {line}\n" for line in left))
        write_environment(results_dir(), {LEFT: " ".join(left)})
    presence.begin(cluster, settings.run, {suite.profile.cluster.namespace for suite in suites.values()})
    return suites


def _left_by_others(cluster: Cluster, profile: Profile, run: str) -> list[str]:
    try:
        return leftovers.notices(cluster, profile.cluster.namespace, run)
    except ApiError as error:
        return [f"Whether earlier runs have left test data is not known: {error}"]


def suite_of(suites: Mapping[str, Suite], subject: Subject) -> Suite:
    """The suite of the platform of which a scenario speaks."""
    return suites.get(subject.profile) or next(iter(suites.values()))


def refuse(refusal: Refusal) -> NoReturn:
    """Ends the program at once: one sentence and the refusal's exit code, no stack trace, no summary of nothing.

    Not sys.exit: behave would catch it, go on to its summary and exit with 1.
    """
    sys.stdout.flush()
    sys.stderr.write(f"{refusal}\n")
    sys.stderr.flush()
    os._exit(int(refusal.exit_code))


def reason_to_skip(suite: Suite, tags: set[str], subject: str = "") -> str:
    """Why a scenario about this entry of the profile is not run here; empty when it is.

    Whatever --tags says, this decides.
    """
    reason, profile = waived(tags, datetime.now(UTC).date()), about(suite.profile, subject)
    return reason or Needs(suite.cluster, suite.platform, profile, suite.run).lacking(needs(tags))


def begin(suite: Suite, tags: set[str], subject: str = "") -> World:
    """A new world for a scenario, which speaks of this entry of the profile or of the whole platform."""
    suite.stop.close()  # an environment.py of release 0.1 has not
    if tags & {"disruptive", "destructive"}:
        suite.stop.refuse_after_stop()
    first = next(iter(promise_ids(tags)), "none").replace("-", "").lower()
    # Worker and number: two scenarios of one promise, also at the same time, never share a name.
    name = f"{first}w{suite.settings.worker}n{next(_NUMBERS)}"
    world = World(suite, name, subject, changes_before=len(suite.cluster.mutations), tags=frozenset(tags))
    world.installation = installation_for(world)
    if suite.platform.name == "embedded":  # its nodes run on this host
        world.things.put(CpuTicks.now())
    expect_red(known_defects(suite.profile, tags, datetime.now(UTC).date()))
    world.contradiction = contradiction(lambda: _set_up(world))
    return world


def _set_up(world: World) -> str:
    """How everything is set up that the scenario speaks of: read once, before anything of it is broken."""
    known, suite = world.suite.set_up, world.suite
    if world.subject not in known:
        known[world.subject] = f"{suite.profile!r} {arrangement(world.installation)} {surroundings(world.installation)}"
    return known[world.subject]


def judge(suite: Suite, step: Any, world: World | None = None) -> None:
    """Takes back what a step has found when the cluster takes the run for dead. Raises Refusal with the reason."""
    try:
        suite.check_lease()
        if world:
            demand_node(world, red=step.exception is not None)
    except Refusal:
        step.exception = step.error_message = None  # behave keeps the first error: it would count as a broken promise
        raise


def judge_traffic(world: World, step: Any) -> None:
    """Takes back what a step has found while holdfast's own traffic overloaded the target. Raises Refusal then."""
    try:
        guard_of(world).demand_going()
    except TrafficFails as refusal:
        if step.exception is None or (refusal.our_doing and not isinstance(step.exception, TrafficFails)):
            step.exception = step.error_message = None
            raise


def finish(world: World, *, failed: bool, abort: Callable[[str], object]) -> None:
    """Evidence first, then clean-up; raises what could not be undone, or what was found broken on the way.

    Ctrl-C does not interrupt it: `abort` is called afterwards, so that nothing more is run.
    """
    if not failed:
        _keep_durations(world, abort)
    with put_off(abort):
        try:
            _finish(world, failed=failed)
        except Refusal as refusal:
            if refusal.exit_code == ExitCode.INTERRUPTED:
                abort(refusal.sentence)
            raise


def _keep_durations(world: World, abort: Callable[[str], object]) -> None:
    """Whatever interrupts this wait, the clean-up follows."""
    try:
        with contextlib.suppress(Refusal):  # `_finish` raises it again
            keep_durations(world)
    except KeyboardInterrupt:
        abort("KeyboardInterrupt")


def _finish(world: World, *, failed: bool) -> None:
    world.suite.stop.let_clean_up()
    if is_stopping():  # evidence would only delay the revert
        interrupted.end_traffic(world)
    elif failed:
        _collect(world)
    keep = world.suite.settings.keep
    done = world.clean_ups.run(keep=keep == "all" or (keep == "failed" and failed))
    _tell_outages(world)
    for notice in world.suite.left:
        attach_caveat(notice)
    changes = world.suite.cluster.mutations[world.changes_before :]
    if changes:
        attach_text("What the suite changed in the cluster", "\n".join(changes))
    if world.remarks:
        attach_text("Remarks", "\n".join(world.remarks))
    if done:
        attach_text("Clean-up", "\n".join(map(str, done)))
    red = failed or bool(world.contradiction) or any(entry.error for entry in done)
    demand_node(world, red=red)
    # A scenario that is red for a reason of its own says nothing of an invariant that was kept in it.
    also_checked(promise for promise, kept in world.invariants.items() if not (kept and red))
    world.suite.check_lease()
    raise_first(done)
    world.suite.stop.demand(although_cleaning=True)
    if world.contradiction and not failed:
        raise Unknown(world.contradiction)


def _tell_outages(world: World) -> None:
    incident, injector = world.find_incident(Incident), find_injector(world)
    traffic = world.find_traffic()
    if incident and incident.traffic is not traffic:
        publish(incident.traffic, struck=True)
    if traffic:
        publish(traffic, struck=bool(injector and injector.struck))


def stop(suites: Mapping[str, Suite]) -> None:
    """Gives the cluster free when the run has taken it."""
    for suite in suites.values():
        if suite.faults.made:
            suite.faults.made.release()
    presence.end()


def describe(suites: Mapping[str, Suite], where: Choice) -> dict[str, str]:
    """What the report's environment page says of this run."""
    suite = next(iter(suites.values()))
    cluster, settings = suite.cluster, dict(line.split(" ", 1) for line in suite.settings.lines())
    known = {"profile": ", ".join(suites), "context": f"{cluster.context}, because {where.why}"}
    known |= {"platform": suite.platform.name, "Kubernetes": cluster.version(), "server": cluster.server}
    return {**known, **settings, "limits": "; ".join(suite.limits.lines()), COMMAND: holdfast_test()}


def _tags_by_profile(
    features: Sequence[Any], profiles: Mapping[str, Profile], config: Any
) -> Mapping[str, list[set[str]]]:
    """The tags of each chosen scenario, by the profile of which it speaks; at least one profile."""
    usual = next(iter(profiles))
    found: dict[str, list[set[str]]] = {}
    for feature in features:
        subject = subject_of(feature)
        if not subject.missing and (tags := order.chosen_tags([feature], config)):
            found.setdefault(subject.profile or usual, []).extend(tags)
    return found or {usual: []}


def _usable(profile: Profile, cluster: Cluster, platform: ClusterProvider, chosen: Sequence[set[str]]) -> Profile:
    """The profile with what the cluster knows. Raises Refusal when scenarios with these tags cannot be run there."""
    refuse_absent_system(cluster, profile, platform)
    absent = rbac.without_means(profile, machines=platform.node_faults is not None)
    rbac.demand(cluster, profile, rbac.uses_of(chosen, absent))
    return completed(profile, cluster)


def _faults(
    cluster: Cluster,
    profile: Profile,
    limits: Limits,
    settings: Settings,
    platform: ClusterProvider,
    watch: StopWatch | None = None,
) -> Lazy[FaultSession]:
    def opened() -> FaultSession:
        how = {"machines": platform.node_faults is not None, "in_worker": bool(settings.worker)}
        desk = open_fault_session(cluster, profile, limits, settings.run, stop=watch, **how)
        where = f'in the namespace "{profile.cluster.namespace}" of "{cluster.context}"'
        with contextlib.suppress(OSError):  # the desk must reach whoever releases it
            warning.note(f"Faults begin: run {settings.run} breaks things on purpose {where}. holdfast halt stops it.")
        return desk

    return Lazy(opened)


def refuse_absent_system(cluster: Cluster, profile: Profile, platform: ClusterProvider) -> None:
    """Raises Refusal when the system of this profile is not there, or lives where nothing may be tested."""
    namespace = profile.cluster.namespace
    if namespace == "default" or namespace.startswith("kube-"):
        sentence = f'The suite does not work in the namespace "{namespace}".'
        raise Refusal(sentence, "Let the system live in one of its own.", ExitCode.UNSAFE_TARGET)
    try:
        cluster.get("namespaces", namespace)
    except NotFound as error:
        sentence = f'The cluster "{cluster.context}" runs no {profile.title} (namespace "{namespace}").'
        foreign = (
            "It has no such namespace: check `cluster.namespace` in the profile. "
            "Choose another cluster with HOLDFAST_CONTEXT, or holdfast's own with HOLDFAST_PLATFORM=embedded."
        )
        command = "" if platform.name == EXISTING else lab.installed().up_command(namespace)
        remedy = f"Run `{command}`." if command else foreign
        raise Refusal(sentence, remedy, ExitCode.NO_PLATFORM) from error
    except ApiError as error:
        sentence = f'The context "{cluster.context}" may not read the namespace "{namespace}" ({error.reason}).'
        raise Refusal(sentence, "Use an account that may.", ExitCode.MISSING_RIGHT) from error


def _collect(world: World) -> None:
    profile = world.suite.profile
    _explain(world)
    try:
        selectors = [part.selector for part in profile.entries.values()]
        attach_all(collect(world.suite.cluster, profile.cluster.namespace, selectors))
    except Exception as error:  # evidence must never hide what went wrong before it
        attach_text("Diagnostics could not be collected", f"{type(error).__name__}: {error}")


def _explain(world: World) -> None:
    """The cause that a person would otherwise search for, if a look at the platform finds one."""
    try:
        causes = [*faults_of_others(world.installation), *unexplained_restarts(world)]
        found = known_causes(world.installation)
        if fault_lasts(world):  # what was found may be the run's own doing
            meanwhile = found
        else:
            causes += found
            meanwhile = [] if causes else logged_errors(world.installation)
    except Exception as error:  # a diagnosis must never hide what went wrong before it
        attach_text("The platform could not be diagnosed", f"{type(error).__name__}: {error}")
        return
    if began := world.things.find(CpuTicks):
        meanwhile = [*began.steal_since(), *meanwhile]
    explain(causes, meanwhile)
    attach_text(
        "Diagnosis of the platform",
        "\n".join(map(complaint_text, [*causes, *meanwhile]))
        or "No cause was found in workloads, Services, autoscalers, failover or NetworkPolicies.",
    )
