"""`holdfast profile check`, `holdfast halt`, and the file checks of a dry run.

Modules that talk to a cluster are slow to load. They are imported late, so that an invalid file is rejected quickly.
"""

from __future__ import annotations

import contextlib
import os
from collections.abc import Callable
from dataclasses import replace
from typing import TYPE_CHECKING

from holdfast.base.catalogue import promises
from holdfast.base.errors import ExitCode, Refusal, Unknown, explanation_of
from holdfast.base.paths import workspace_dir
from holdfast.base.yaml_files import UnreadableYaml
from holdfast.profiles import Profile, load_profile, profile_names
from holdfast.profiles.files import NO_PROFILE, file_of
from holdfast.profiles.salvage import contexts_in, projects_in
from holdfast.profiles.values import KUBERNETES

if TYPE_CHECKING:
    from holdfast.observer.observer import Observer
    from holdfast.runner.platform_choice import PlatformChoice

Echo = Callable[[str], object]

_PROFILE_VARIABLE, _CONTEXT_VARIABLE = "HOLDFAST_PROFILE", "HOLDFAST_CONTEXT"


def check_files(echo: Echo) -> None:
    """Validate the promise catalogue and the selected profiles, without a cluster.

    Raises Refusal if one is invalid, or if a store's client library is missing.
    """
    promises()
    names = profile_names()
    profiles = []
    for name in names:
        profiles.append(load_profile(name))
        for store in profiles[-1].stores.values():
            for path in store.workspace_files():
                if not (workspace_dir() / path).is_file():
                    message = f"The profile {name} refers to the file {path}, which does not exist."
                    raise Refusal(message, f"Give its path relative to {workspace_dir()}.", ExitCode.USAGE)
        _check_uploads(name, profiles[-1])
        echo(f"The profile {name} is valid.")
    from holdfast.observer import bundle

    bundle.require_client_libraries(profiles)
    os.environ[_PROFILE_VARIABLE] = ",".join(names)  # children run in another folder


def _check_uploads(name: str, profile: Profile) -> None:
    """Raise Refusal if a file that an action uploads is missing or too large."""
    for site in profile.web.values():
        if not any(action.files for action in site.actions.values()):
            continue
        from holdfast.journeys.site_settings import list_upload_paths, read_upload_as_base64

        for path in list_upload_paths(site.actions):
            try:
                read_upload_as_base64(path)
            except Unknown as error:
                reason = explanation_of(error)
                message = f"In the profile {name}, {reason.headline}."
                raise Refusal(message, " ".join(reason.remedies), ExitCode.USAGE) from error


def check(echo: Echo, *, offline: bool, read_only: bool = False, full: bool = False) -> int:
    """Validate the selected profiles, print what a run would do, and return the exit code.

    `offline` checks only the files. `read_only` skips installing the observer and testing connections. `full` prints
    long lists in full.
    """
    if not profile_names():
        raise Refusal(
            "The name of the profile is empty.", "Give its file or name, or fill in holdfast.yaml.", ExitCode.USAGE
        )
    check_files(echo)
    _print_record_estimates(echo)
    if offline:
        echo("It was not compared with a cluster (--offline).")
        return ExitCode.OK
    from holdfast.clusters import choice
    from holdfast.runner import platform_choice

    if any(load_profile(name).platform != KUBERNETES for name in profile_names()):
        return _check_without_cluster(platform_choice.choose_and_export(echo), echo, read_only=read_only, full=full)
    try:
        target = choice.choose_and_export(echo)
        cluster = target.connect()
    except Refusal:
        echo("It was not compared with a cluster; --offline checks only the file.")
        raise
    from holdfast.commands.profile_check.admission import add_dry_run_warnings, dry_runs_for, skip_if_agents_denied
    from holdfast.commands.profile_check.check import check as compare  # which takes a second to load
    from holdfast.commands.profile_check.connection_tests import (
        add_connection_results,
        observer_notices,
        try_install_observer,
    )
    from holdfast.commands.profile_check.fault_plan.listing import add_fault_list

    code = int(ExitCode.OK)
    for name, profile in target.profiles.items():
        checked = compare(cluster, target.platform, name, profile)
        # A website needs no workload.
        could_begin = bool(checked.matching_entries or not (checked.profile or profile).entries)
        if could_begin and not checked.wake_command:
            for line in observer_notices(cluster, target.platform, profile):
                echo(line)
        if read_only or checked.wake_command or checked.exit_code == ExitCode.MISSING_RIGHT or not could_begin:
            observer: Observer | str = "--read-only" if read_only else "a run could not start"
        else:
            observer = try_install_observer(cluster, target.platform, profile)
            if isinstance(observer, str):
                checked = replace(checked, observer_error=observer)
        checked = add_connection_results(checked, cluster, target.platform, observer)
        dry = dry_runs_for(checked, cluster, target.platform)
        checked = skip_if_agents_denied(checked, dry, observer if isinstance(observer, str) else "")
        checked = add_dry_run_warnings(add_fault_list(checked, target.platform, observer, full=full, dry=dry), dry)
        echo("\n".join(checked.lines()))
        code = code or checked.exit_code
    return code


def _check_without_cluster(chosen: PlatformChoice, echo: Echo, *, read_only: bool, full: bool) -> int:
    """Print what a run would do on Docker Compose, or with URLs and addresses. Return the exit code."""
    platform = chosen.connect()
    from holdfast.commands.profile_check.without_cluster import check_without_cluster

    code = int(ExitCode.OK)
    for name, profile in chosen.profiles.items():
        checked = check_without_cluster(platform, name, profile, read_only=read_only, full=full)
        echo("\n".join(checked.lines()))
        code = code or checked.exit_code
    return code


def _print_record_estimates(echo: Echo) -> None:
    """Print how many records a run would create in each website."""
    for profile in map(load_profile, profile_names()):
        if any(site.actions or site.write for site in profile.web.values()):
            from holdfast.journeys import write_estimates

            for line in write_estimates.describe_write_estimates(profile):
                echo(line)


def halt(echo: Echo, log: Echo) -> int:
    """Stop all runs and revert all faults in the selected profiles' clusters and projects. Return the exit code.

    This works even if a profile or the promise catalogue is invalid.
    """
    from holdfast.clusters.choice import wanted_platform
    from holdfast.clusters.existing import EXISTING

    contexts: list[str] = []
    projects: list[str] = []
    names = profile_names()
    needs_cluster = not names
    for name in names:
        if (own_projects := _projects_of(name)) is None:
            contexts += _contexts_of(name, log)
            needs_cluster = True
        else:
            projects += own_projects
    code = _halt_projects(projects, echo, log)
    if not needs_cluster:
        if not projects:
            echo("holdfast injects no fault into a system that the profile names only by its addresses")
        return code
    os.environ[_PROFILE_VARIABLE] = NO_PROFILE
    if os.environ.get(_CONTEXT_VARIABLE) or wanted_platform() not in ("", EXISTING):
        contexts = []  # an explicit context or platform overrides the profile, as in every command
    *others, last = dict.fromkeys(filter(None, contexts)) or [""]
    for context in others:
        try:
            _halt_context(context, echo, log)
        except Refusal as refusal:  # the next cluster may still answer
            log(str(refusal))
            code = refusal.exit_code
    _halt_context(last, echo, log)
    return code


def _projects_of(name: str) -> list[str] | None:
    """Return the Compose projects that a profile names, even if it is invalid. Return None for a cluster's profile."""
    try:
        profile = load_profile(name)
    except Exception:  # also a broken feature file or settings module, which loading a profile reads
        with contextlib.suppress(Refusal, UnreadableYaml):
            return projects_in(file_of(name)) or None
        return None
    if profile.platform == KUBERNETES:
        return None
    return [profile.compose.project] if profile.compose else []


def _halt_projects(projects: list[str], echo: Echo, log: Echo) -> int:
    """Halt each Compose project, even if another fails. Return the exit code."""
    code = int(ExitCode.OK)
    for project in dict.fromkeys(projects):
        from holdfast.commands.compose_runs import halt_project

        try:
            halt_project(project, echo)
        except Refusal as refusal:
            log(str(refusal))
            code = refusal.exit_code
    return code


def _contexts_of(name: str, log: Echo) -> list[str]:
    """Return the kubeconfig contexts that a profile names. If it is invalid, search its text for them."""
    try:
        return [load_profile(name).cluster.context]
    except Refusal as refusal:
        log(f"{refusal.problem.splitlines()[0].rstrip(':.')}. Reverting faults anyway.")
    except Exception as error:  # also a broken feature file or settings module, which loading a profile reads
        log(f"The profile {name} could not be loaded ({type(error).__name__}). Reverting faults anyway.")
    try:
        contexts = contexts_in(file_of(name))
    except Refusal, UnreadableYaml:
        contexts = []
    if not contexts and not os.environ.get(_CONTEXT_VARIABLE):
        log(f"No context was found in {name}. If the cluster below is not the right one, name it with --context.")
    return contexts


def _halt_context(context: str, echo: Echo, log: Echo) -> None:
    """Stop all runs, revert faults and delete probe pods in one cluster. "" means the default context."""
    from holdfast.clusters import choice
    from holdfast.faults.halt import halt as revert_faults
    from holdfast.faults.halt import stop_all_runs
    from holdfast.kube.errors import ApiError, Forbidden
    from holdfast.observer import probe_pods

    if context:
        os.environ[_CONTEXT_VARIABLE] = context
    target = replace(choice.choose_cluster(), reason="the profile says so") if context else choice.choose_cluster()
    log(target.summary())
    cluster = target.connect()
    location = f"context {cluster.context} at {cluster.server}"
    try:
        stopped = stop_all_runs(cluster)  # first, or they would inject their next fault
        reverted = revert_faults(cluster, target.platform) or [f"no fault is active in {location}"]
        for line in [*stopped, *reverted]:
            echo(line)
        for line in probe_pods.remove_abandoned_namespaces(cluster, older_than=0):
            echo(line)
    except ApiError as error:
        message = f"Faults may still be active in {location}: {str(error).rstrip('.')}."
        if isinstance(error, Forbidden):
            raise Refusal(
                message, "`holdfast rights` prints the RBAC roles to grant.", ExitCode.MISSING_RIGHT
            ) from error
        raise Refusal(message, "Run `holdfast halt` again.", ExitCode.NO_PLATFORM) from error
