"""The commands that manage a cluster. Each imports what it needs when it runs, so that `holdfast` starts quickly."""

from __future__ import annotations

import argparse
import contextlib
from typing import TYPE_CHECKING

from holdfast import clusters
from holdfast.base import locks
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import default_example
from holdfast.base.progress import Steps

if TYPE_CHECKING:
    from holdfast.kube import Cluster
    from holdfast_lab.systems import ExampleSystem


def _setups(options: argparse.Namespace) -> list[ExampleSystem]:
    from holdfast_lab import systems

    return [one for name in options.setups for one in systems.named(name, systems.SETUPS)]


def up(options: argparse.Namespace) -> int:
    from holdfast.clusters import choice
    from holdfast_lab import bring_up, optional, systems

    asked = options.system or ("" if options.setups else default_example())
    wanted = [*(systems.named(asked) if asked else ()), *_setups(options)]
    platform, steps = choice.own_platform(), Steps()
    if elsewhere := choice.elsewhere(platform):
        steps.say(elsewhere)
    with locks.cluster_for(locks.UP, platform.name, steps.say):
        bring_up.add(options.add, platform, steps)
        bring_up.up(lambda: wanted, options.nodes, platform, steps)
    if not elsewhere and (elsewhere := choice.elsewhere(platform)):
        steps.say(elsewhere)
    for name in filter(optional.unavailable, optional.PROGRAMS):  # it was asked for by name
        raise optional.refusal_for(name)
    return ExitCode.OK


def down(options: argparse.Namespace) -> int:
    from holdfast.clusters import choice
    from holdfast_lab import delivery

    platform, steps = choice.own_platform(), Steps()
    if not options.setups:
        platform.down(purge=options.purge)
        return ExitCode.OK
    unwanted = _setups(options)
    with locks.cluster_for("holdfast down", platform.name, steps.say):
        for one in unwanted:
            with steps.step(f"removing {one.name}", usually_s=20):
                delivery.remove(one, platform)
    return ExitCode.OK


def load(options: argparse.Namespace) -> int:
    from holdfast_lab.embedded import platform, user_images

    user_images.load(options.file, platform.EmbeddedProvider())
    return ExitCode.OK


def status(options: argparse.Namespace) -> int:
    from holdfast.clusters import choice
    from holdfast.faults import intents
    from holdfast.kube import ApiError
    from holdfast.observer import agents
    from holdfast_lab import delivery, systems

    where = choice.settle(print)
    status = where.platform.status()
    print(f"{status.name}: {status.summary}")
    for node in status.nodes:
        print(f"  {node.name}  {'on' if node.powered else 'off'}  {node.detail}")
    namespaces = [one.cluster.namespace for one in where.profiles.values()]
    if status.running and status.name in clusters.OWN:
        cluster = where.connect()
        for name, namespace in systems.delivered(cluster).items():
            namespaces.append(namespace)
            asleep = delivery.is_asleep(cluster, namespace)
            wake = "; an `up` or `test` that names it wakes it" if asleep else ""
            print(f"  {name}  {'asleep' if asleep else 'awake'}  in the namespace {namespace}{wake}")
    with contextlib.suppress(ApiError):
        for line in agents.open_observer(where.connect()) if status.running else ():
            print(f"  {line}")
    with contextlib.suppress(ApiError):  # an account that may not read them has injected none
        for fault in intents.read_all(where.connect()) if status.running else ():
            print(f"  broken on purpose by run {fault.run}: {fault.target} ({fault.kind}); `holdfast halt` mends it")
    if status.running and (namespaces or status.name not in clusters.OWN):
        _tell_leftovers(where.connect(), list(dict.fromkeys(namespaces)), getattr(options, "forget", ""))
    return ExitCode.OK if status.running else ExitCode.NO_PLATFORM


def _tell_leftovers(cluster: Cluster, namespaces: list[str], forget: str) -> None:
    """Raises Refusal when there is nothing to forget by that prefix."""
    from holdfast.kube import ApiError
    from holdfast.observer import leftovers

    if not namespaces:
        print("  test data that runs have left is named for the namespace of a profile, and none was given")
    forgotten = 0
    for namespace in namespaces:
        try:
            if forget:
                forgotten += leftovers.forget(cluster, namespace, lambda one: forget in (one.prefix, leftovers.ALL))
            lines = leftovers.notices(cluster, namespace)
        except ApiError as error:
            lines = [f"whether runs have left test data in the namespace {namespace} is not known: {error}"]
        for line in lines:
            print(f"  {line}")
    if forgotten:
        print(f"  no longer named: the test data of {forgotten} record{'s' * (forgotten > 1)}")
    elif forget not in ("", leftovers.ALL):
        sentence = f"No run that has ended has left test data with the prefix {forget} in {', '.join(namespaces)}."
        raise Refusal(sentence, "Use the profile of that run, and a prefix that is named above.", ExitCode.USAGE)


def doctor(_: argparse.Namespace) -> int:
    from holdfast.clusters import choice

    code, chosen = ExitCode.OK, choice.settle(print).platform
    for platform in {chosen.name: chosen, **{name: clusters.by_name(name) for name in clusters.OWN}}.values():
        print(f"{platform.name}:")
        for need in platform.doctor():
            if platform.name == chosen.name and not need.present:
                code = code or need.exit_code
            remedy = f"; to get it: {need.remedy}" if need.remedy and not need.present else ""
            print(f"  {'ok     ' if need.present else 'missing'} {need.what}: {need.detail.rstrip('.')}{remedy}")
    return code


def run_kubectl(options: argparse.Namespace) -> int:
    from holdfast_lab import kubectl

    kubectl.replace_this_process(options.arguments)
    return ExitCode.OK
