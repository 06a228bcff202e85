"""The commands `up`, `down`, `load` and `kubectl`. Their arguments are defined in `plugin`."""

from __future__ import annotations

import itertools
import os
import sys
from argparse import Namespace
from collections.abc import Callable

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import default_example
from holdfast.base.progress import ProgressReporter
from holdfast.clusters import choice
from holdfast.clusters.existing import EXISTING
from holdfast.programs.optional import build_error
from holdfast_lab import bring_up, delivery, kubectl, optional, platforms, reservation, systems, user_images
from holdfast_lab.docker import images as docker_images
from holdfast_lab.embedded.platform import EmbeddedProvider
from holdfast_lab.provider import LabProvider


def up(options: Namespace) -> int:
    """Run `holdfast up`: start the local cluster and deploy the requested systems. Return the exit code."""
    system_name = options.system
    if not system_name and not options.setups:
        system_name = default_example()
    setups = [setup for setup in _requested_setups(options) if setup.name in options.setups or not setup.only_by_name]
    examples = systems.named(system_name) if system_name and system_name != "none" else []
    requested = [*examples, *setups]
    platform, progress = local_platform(), ProgressReporter()
    if notice := other_cluster_warning(platform):
        progress.say(notice)
    with reservation.reserved_for(reservation.UP, progress.say):
        bring_up.build_optional_programs(options.add, platform, progress)
        if requested:
            bring_up.up(lambda: requested, options.nodes, platform, progress)
        else:
            bring_up.start_cluster(options.nodes, platform, progress)
    if not notice and (notice := other_cluster_warning(platform)):
        progress.say(notice)
    for name in filter(build_error, optional.NAMES):  # the user requested it explicitly, so this is an error
        raise optional.refusal_for(name)
    return ExitCode.OK


def down(options: Namespace) -> int:
    """Run `holdfast down`: remove the local cluster, or only the set-ups given with `--with`. Return the exit code."""
    platform, progress = local_platform(platforms.with_cluster), ProgressReporter()
    setups = _requested_setups(options)
    with reservation.reserved_for(reservation.DOWN, progress.say):
        for setup in setups:
            reservation.require_no_live_run(platform, setup.namespace)
            with progress.step(f"removing {setup.name}", usually_s=20):
                delivery.remove(setup, platform)
        if not options.setups:
            reservation.require_no_live_run(platform)
            platform.down()
            if options.purge:
                EmbeddedProvider().purge()
                docker_images.purge(progress)
    return ExitCode.OK


def load(options: Namespace) -> int:
    """Run `holdfast load`: import an image archive into the local cluster. Return the exit code."""
    user_images.load(options.file, local_platform(platforms.with_cluster), ProgressReporter())
    return ExitCode.OK


def run_kubectl(options: Namespace) -> int:
    """Run `holdfast kubectl`: replace this process with kubectl, pointed at the selected cluster."""
    arguments = options.arguments
    kubectl_arguments = itertools.takewhile(lambda arg: arg != "--", arguments)  # the rest is a container's command
    if misplaced := [arg for arg in kubectl_arguments if arg.partition("=")[0] in ("--context", "--kubeconfig")]:
        message = f"The option {misplaced[0]} must come before the word kubectl, not after it."
        raise Refusal(message, "Write `holdfast --context NAME kubectl ...`.", ExitCode.USAGE)
    cluster = choice.choose_cluster()
    if not cluster.server:
        raise Refusal("There is no cluster.", "Create one with `holdfast up`.", ExitCode.NO_PLATFORM)
    if cluster.platform.name == EXISTING:
        print(cluster, file=sys.stderr, flush=True)  # noqa: T201 (scripts may parse kubectl's stdout)
    context = ["--context", cluster.context] if cluster.context else []
    environment = {**os.environ, "KUBECONFIG": os.pathsep.join(map(str, cluster.files))}
    return os.execve(kubectl.program(cluster.platform), ["kubectl", *context, *arguments], environment)  # noqa: S606


def local_platform(default: Callable[[], str] = platforms.default) -> LabProvider:
    """Return the local platform that `up` and `down` manage, even if other commands target another cluster.

    `default` returns the platform's name if HOLDFAST_PLATFORM is not set.
    """
    requested = choice.wanted_platform()
    if requested == EXISTING:
        raise Refusal(
            "holdfast only creates and removes its own local clusters, but HOLDFAST_PLATFORM=existing is set.",
            "Unset it, or select a local platform, such as HOLDFAST_PLATFORM=kind.",
            ExitCode.UNSAFE_TARGET,
        )
    if requested:
        choice.kubeconfig_of(requested)  # raises Refusal for an unknown name
    return platforms.by_name(requested or default())


def other_cluster_warning(platform: LabProvider) -> str:
    """Return a warning if other holdfast commands will not use this platform's cluster, or "" if they will.

    An error in selecting a cluster is reported only once this cluster exists, because creating it may fix the error.
    """
    try:
        selected = choice.choose_cluster(assume_created=True)
    except Refusal as refusal:
        return f"Other commands will refuse to run: {refusal}" if platform.kubeconfig.exists() else ""
    if selected.platform.name == platform.name:
        return ""
    details = f"context {selected.context} at {selected.server}, because {selected.reason}"
    return f"Other commands use another cluster ({details}). Set HOLDFAST_PLATFORM={platform.name} to use this one."


def _requested_setups(options: Namespace) -> list[systems.ExampleSystem]:
    """Return the set-ups given with `--with`, expanding `all`."""
    setups: list[systems.ExampleSystem] = []
    for name in options.setups:
        setups.extend(systems.named(name, systems.SETUPS))
    return setups
