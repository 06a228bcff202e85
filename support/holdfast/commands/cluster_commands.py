"""`holdfast status` and `doctor`. Each imports what it needs when it runs, so that `holdfast` starts quickly."""

from __future__ import annotations

import argparse
import contextlib
from typing import TYPE_CHECKING

from holdfast.base.errors import ExitCode, Refusal
from holdfast.clusters import lab
from holdfast.clusters.asleep import is_asleep

if TYPE_CHECKING:
    from holdfast.kube import Cluster


def status(options: argparse.Namespace) -> int:
    from holdfast.clusters import choice
    from holdfast.faults import intents
    from holdfast.kube import ApiError
    from holdfast.observer import agents

    where = choice.settle(print)
    status = where.platform.status()
    print(f"{status.name}: {status.summary}")
    for node in status.nodes:
        print(f"  {node.name}  {'on' if node.powered else 'off'}  {node.detail}")
    namespaces = [one.cluster.namespace for one in where.profiles.values()]
    own = status.name in lab.installed().kubeconfigs()
    if status.running and own:
        cluster = where.connect()
        for name, namespace in lab.installed().delivered(cluster).items():
            namespaces.append(namespace)
            asleep = is_asleep(cluster, namespace)
            wake = "; an `up` or `test` that names it wakes it" if asleep else ""
            print(f"  {name}  {'asleep' if asleep else 'awake'}  in the namespace {namespace}{wake}")
    with contextlib.suppress(ApiError):
        for line in agents.open_observer(where.connect()) if status.running else ():
            print(f"  {line}")
    with contextlib.suppress(ApiError):  # an account that may not read them has injected none
        for fault in intents.read_all(where.connect()) if status.running else ():
            print(f"  broken on purpose by run {fault.run}: {fault.target} ({fault.kind}); `holdfast halt` mends it")
    if status.running and (namespaces or not own):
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
    others = [lab.installed().provider(name) for name in lab.installed().kubeconfigs() if name != chosen.name]
    for platform in (chosen, *others):
        print(f"{platform.name}:")
        for need in platform.doctor():
            if platform.name == chosen.name and not need.present:
                code = code or need.exit_code
            remedy = f"; to get it: {need.remedy}" if need.remedy and not need.present else ""
            print(f"  {'ok     ' if need.present else 'missing'} {need.what}: {need.detail.rstrip('.')}{remedy}")
    return code
