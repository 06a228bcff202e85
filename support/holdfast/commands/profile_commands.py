"""Commands that need only one of the two, a sound profile or a cluster: `profile check`, a dry run, and `halt`.

What talks to a cluster is imported late: that takes longer than refusing a file.
"""

from __future__ import annotations

import os
from collections.abc import Callable
from dataclasses import replace
from typing import TYPE_CHECKING

from holdfast.base.catalogue import promises
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import workspace_dir
from holdfast.base.yaml_files import Unreadable
from holdfast.profiles import load_profile, profile_names
from holdfast.profiles.files import NO_PROFILE, file_of
from holdfast.profiles.salvage import contexts_in

if TYPE_CHECKING:
    from holdfast.observer.observer import Observer

Say = Callable[[str], object]

_PROFILE, _CONTEXT = "HOLDFAST_PROFILE", "HOLDFAST_CONTEXT"


def check_files(say: Say) -> None:
    """Reads the catalogue and the chosen profiles, and says so. Raises Refusal, also if a store's client is missing."""
    promises()
    names = profile_names()
    profiles = []
    for name in names:
        profiles.append(load_profile(name))
        for path in (path for store in profiles[-1].stores.values() for path in store.workspace_files()):
            if not (workspace_dir() / path).is_file():
                remedy = f"Write its path from {workspace_dir()}."
                raise Refusal(f"The profile {name} names the file {path}, which is not there.", remedy, ExitCode.USAGE)
        say(f"The profile {name} has no mistakes in itself.")
    from holdfast.observer import bundle

    bundle.demand_clients(profiles)
    os.environ[_PROFILE] = ",".join(names)  # children run in another folder


def check(say: Say, *, offline: bool, read_only: bool = False, full: bool = False) -> int:
    """Checks the chosen profiles; unless `offline` against their cluster, and unless `read_only` by trying them.

    `full`: the list of faults is not shortened.
    """
    if not profile_names():
        raise Refusal(
            "The name of the profile is empty.", "Give its file or name, or fill in holdfast.yaml.", ExitCode.USAGE
        )
    check_files(say)
    _tell_records(say)
    if offline:
        say("It was not compared with a cluster (--offline).")
        return ExitCode.OK
    from holdfast.clusters import choice

    try:
        where = choice.settle(say)
        cluster = where.connect()
    except Refusal:
        say("It was not compared with a cluster; --offline checks only the file.")
        raise
    from holdfast.commands.profile_check.admission import dry_runs_for, with_open_questions, with_own_pods
    from holdfast.commands.profile_check.check import check as compare  # which takes a second to load
    from holdfast.commands.profile_check.fault_plan.listing import with_faults
    from holdfast.commands.profile_check.trial import about_observer, observer_for, tried

    code = int(ExitCode.OK)
    for name, profile in where.profiles.items():
        checked = compare(cluster, where.platform, name, profile)
        could_begin = bool(checked.present or not (checked.profile or profile).entries)  # a website needs no workload
        if could_begin and not checked.asleep:
            for line in about_observer(cluster, where.platform, profile):
                say(line)
        if read_only or checked.asleep or checked.exit_code == ExitCode.MISSING_RIGHT or not could_begin:
            observer: Observer | str = "--read-only" if read_only else "no run could begin"
        else:
            observer = observer_for(cluster, where.platform, profile)
        checked = tried(checked, cluster, where.platform, observer)
        dry = dry_runs_for(checked, cluster, where.platform)
        checked = with_own_pods(checked, dry, observer if isinstance(observer, str) else "")
        checked = with_open_questions(with_faults(checked, where.platform, observer, full=full, dry=dry), dry)
        say("\n".join(checked.lines()))
        code = code or checked.exit_code
    return code


def _tell_records(say: Say) -> None:
    for profile in map(load_profile, profile_names()):
        if any(site.actions or site.write for site in profile.web.values()):
            from holdfast.journeys import amount

            for line in amount.lines(profile):
                say(line)


def halt(say: Say, remark: Say) -> int:
    """Ends all faults in the cluster of each chosen profile; a profile or a catalogue may have any mistake."""
    from holdfast.clusters.choice import wanted_platform
    from holdfast.clusters.existing import EXISTING

    contexts = [context for name in profile_names() for context in _contexts_of(name, remark)]
    os.environ[_PROFILE] = NO_PROFILE
    if os.environ.get(_CONTEXT) or wanted_platform() not in ("", EXISTING):
        contexts = []  # these count before a profile, as for every command
    code = int(ExitCode.OK)
    *others, last = dict.fromkeys(filter(None, contexts)) or [""]
    for context in others:
        try:
            _halt_in(context, say, remark)
        except Refusal as refusal:  # the next cluster may still answer
            remark(str(refusal))
            code = refusal.exit_code
    _halt_in(last, say, remark)
    return code


def _contexts_of(name: str, remark: Say) -> list[str]:
    try:
        return [load_profile(name).cluster.context]
    except Refusal as refusal:
        remark(f"{refusal.sentence.splitlines()[0].rstrip(':.')}. Faults are ended all the same.")
    except Exception as error:  # also a broken feature file or settings module, which loading a profile reads
        remark(f"The profile {name} could not be loaded ({type(error).__name__}). Faults are ended all the same.")
    try:
        found = contexts_in(file_of(name))
    except (Refusal, Unreadable):
        found = []
    if not found and not os.environ.get(_CONTEXT):
        remark(f"No context was found in {name}. If the cluster below is not the right one, name it with --context.")
    return found


def _halt_in(context: str, say: Say, remark: Say) -> None:
    from holdfast.clusters import choice
    from holdfast.faults import lease
    from holdfast.faults.halt import halt as mend
    from holdfast.kube.errors import ApiError, Forbidden
    from holdfast.observer import probe_pods

    if context:
        os.environ[_CONTEXT] = context
    where = replace(choice.chosen(), why="the profile says so") if context else choice.chosen()
    remark(where.summary())
    cluster = where.connect()
    there = f"context {cluster.context} at {cluster.server}"
    try:
        stopped = lease.stop_runs(cluster)  # first: they would break the next thing
        for line in [*stopped, *(mend(cluster, where.platform) or [f"no fault is open in {there}"])]:
            say(line)
        for line in probe_pods.remove_left(cluster, older_than=0):
            say(line)
    except ApiError as error:
        sentence = f"Faults may still be open in {there}: {str(error).rstrip('.')}."
        if isinstance(error, Forbidden):
            raise Refusal(sentence, "`holdfast rights` prints the roles.", ExitCode.MISSING_RIGHT) from error
        raise Refusal(sentence, "Run `holdfast halt` again.", ExitCode.NO_PLATFORM) from error
