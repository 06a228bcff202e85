"""Checks that a run may test the namespaces of its profiles."""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import suppress

from holdfast.base.errors import ExitCode, Refusal
from holdfast.clusters import lab
from holdfast.clusters.base import ClusterProvider
from holdfast.clusters.existing import EXISTING
from holdfast.kube import Cluster, Forbidden, NotFound
from holdfast.profiles import Profile


def require_any_readable(cluster: Cluster, profiles: Iterable[Profile]) -> None:
    """Raise Refusal if the namespaces of all these profiles are forbidden to the account.

    One forbidden namespace is not enough, because the run may select no scenario for its profile.
    """
    refusals = []
    for profile in profiles:
        try:
            with suppress(NotFound):  # `require_testable_namespace` reports that
                cluster.get("namespaces", profile.cluster.namespace)
        except Forbidden as error:
            refusals.append(_unreadable(cluster, profile.cluster.namespace, error))
        else:
            return
    if refusals:
        raise refusals[0]


def require_testable_namespace(cluster: Cluster, profile: Profile, platform: ClusterProvider) -> None:
    """Raise Refusal if a namespace of the profile is missing, cannot be read, or is `default` or `kube-*`."""
    for namespace in profile.namespaces:
        _require_testable(cluster, profile, platform, namespace)


def _require_testable(cluster: Cluster, profile: Profile, platform: ClusterProvider, namespace: str) -> None:
    if namespace == "default" or namespace.startswith("kube-"):
        problem = f'holdfast does not run tests in the namespace "{namespace}".'
        raise Refusal(problem, "Deploy the system in a namespace of its own.", ExitCode.UNSAFE_TARGET)
    try:
        cluster.get("namespaces", namespace)
    except NotFound as error:
        problem = f'The cluster "{cluster.context}" does not run {profile.title} (namespace "{namespace}").'
        key = "cluster.namespace" if namespace == profile.cluster.namespace else f"namespace: {namespace}"
        general_remedy = (
            f"It has no such namespace: check `{key}` in the profile. "
            "Choose another cluster with HOLDFAST_CONTEXT, or holdfast's own with HOLDFAST_PLATFORM=auto."
        )
        command = "" if platform.name == EXISTING else lab.installed().up_command(namespace)
        remedy = f"Run `{command}`." if command else general_remedy
        raise Refusal(problem, remedy, ExitCode.NO_PLATFORM) from error
    except Forbidden as error:
        raise _unreadable(cluster, namespace, error) from error


def _unreadable(cluster: Cluster, namespace: str, error: Forbidden) -> Refusal:
    problem = f'The context "{cluster.context}" may not read the namespace "{namespace}" ({error.reason}).'
    return Refusal(problem, "Use an account with that permission.", ExitCode.MISSING_RIGHT)
