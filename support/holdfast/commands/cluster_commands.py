"""`holdfast status` and `doctor`. Each imports what it needs when it runs, so that `holdfast` starts quickly."""

from __future__ import annotations

import argparse
import contextlib
from collections.abc import Mapping
from typing import TYPE_CHECKING

from holdfast.base.errors import ExitCode, Refusal
from holdfast.clusters import lab
from holdfast.clusters.asleep import is_scaled_to_zero

if TYPE_CHECKING:
    from holdfast.observer.leftovers import LeftoverBook
    from holdfast.runner.platform_choice import PlatformChoice


def status(options: argparse.Namespace) -> int:
    """Print the state of the cluster, its runs, active faults and leftover test data. Return the exit code.

    With --forget, also dismiss the matching notices about leftover data.
    """
    from holdfast.commands.run_status import describe_runs
    from holdfast.faults import intents
    from holdfast.kube import ApiError
    from holdfast.observer import agents, leftovers
    from holdfast.runner import platform_choice

    chosen = platform_choice.choose_and_export(print)
    if (target := chosen.cluster) is None:
        return _status_without_cluster(chosen, getattr(options, "forget", ""))
    status = target.platform.status()
    print(f"{status.name}: {status.summary}")
    for node in status.nodes:
        print(f"  {node.name}  {'on' if node.powered else 'off'}  {node.detail}")
    namespaces = [profile.cluster.namespace for profile in target.profiles.values()]
    is_lab_cluster = status.name in lab.installed().kubeconfigs()
    if status.running and is_lab_cluster:
        cluster = target.connect()
        for name, namespace in lab.installed().deployed_examples(cluster).items():
            namespaces.append(namespace)
            asleep = is_scaled_to_zero(cluster, namespace)
            hint = "; select it in `holdfast up` or `holdfast test` to start it again" if asleep else ""
            print(f"  {name}  {'asleep' if asleep else 'awake'}  in the namespace {namespace}{hint}")
    if not status.running:
        return ExitCode.NO_PLATFORM
    with contextlib.suppress(ApiError):
        for line in agents.unversioned_observer_warnings(target.connect()):
            print(f"  {line}")
    for line in describe_runs(target.connect()):
        print(f"  {line}")
    with contextlib.suppress(ApiError):  # an account that may not read fault records has injected no faults
        for fault in intents.read_all(target.connect()):
            print(f"  active fault of run {fault.run}: {fault.target} ({fault.kind}); `holdfast halt` reverts it")
    if namespaces or not is_lab_cluster:
        cluster = target.connect()
        books = {f"the namespace {name}": leftovers.ConfigMapBook(cluster, name) for name in namespaces}
        _print_leftover_data(books, getattr(options, "forget", ""))
    return ExitCode.OK


def _status_without_cluster(chosen: PlatformChoice, forget: str) -> int:
    from holdfast.commands.compose_runs import print_project_status
    from holdfast.platforms.local_leftovers import LocalBook

    projects = [profile.compose.project for profile in chosen.profiles.values() if profile.compose]
    are_running = [print_project_status(project, print) for project in dict.fromkeys(projects)]
    _print_leftover_data({f"the system of {name}": LocalBook(one) for name, one in chosen.profiles.items()}, forget)
    if not projects:
        chosen.require_response()
        print("  every address accepts connections")
    return ExitCode.OK if all(are_running) else ExitCode.NO_PLATFORM


def _print_leftover_data(books: Mapping[str, LeftoverBook], forget: str) -> None:
    """Print notices about test data that runs have left behind, after dismissing those with the prefix `forget`.

    Raises Refusal if no notice has that prefix.
    """
    from holdfast.kube import ApiError
    from holdfast.observer import leftovers

    if not books:
        print("  leftover test data was not checked, because no profile is selected; pass --profile")
    forgotten = 0
    for place, book in books.items():
        try:
            if forget:
                forgotten += book.forget(lambda record: forget in (record.prefix, leftovers.ALL))
            lines = book.notices()
        except (ApiError, OSError) as error:
            lines = [f"could not check for leftover test data in {place}: {error}"]
        for line in lines:
            print(f"  {line}")
    if forgotten:
        noun = "notices" if forgotten > 1 else "notice"
        print(f"  dismissed {forgotten} {noun} about leftover test data")
    elif forget not in ("", leftovers.ALL):
        message = f"No finished run has left test data with the prefix {forget} in {', '.join(books)}."
        raise Refusal(message, "Use the profile of that run, and a prefix that is listed above.", ExitCode.USAGE)


def doctor(_: argparse.Namespace) -> int:
    """Print the prerequisites of each cluster provider. Only the selected provider affects the exit code."""
    from holdfast.clusters import choice
    from holdfast.profiles import load_profile, profile_names
    from holdfast.profiles.values import KUBERNETES

    if any(load_profile(name).platform != KUBERNETES for name in profile_names()):
        from holdfast.runner import platform_choice

        platform_choice.choose_and_export(print).require_response()
        print("It responds, and needs nothing else on this machine. `holdfast profile check` tests the rest.")
        return ExitCode.OK
    code, chosen = ExitCode.OK, choice.choose_and_export(print).platform
    others = [lab.installed().provider(name) for name in lab.installed().kubeconfigs() if name != chosen.name]
    for platform in (chosen, *others):
        print(f"{platform.name}:" if platform is chosen else f"{platform.name}, which is not selected:")
        for prerequisite in platform.doctor():
            if platform.name == chosen.name and not prerequisite.present:
                code = code or prerequisite.exit_code
            remedy = f"; to get it: {prerequisite.remedy}" if prerequisite.remedy and not prerequisite.present else ""
            state = "ok" if prerequisite.present else "missing"
            print(f"  {state:7} {prerequisite.title}: {prerequisite.detail.rstrip('.')}{remedy}")
    return code
