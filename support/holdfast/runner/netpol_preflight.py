"""Checks whether the cluster enforces NetworkPolicies, with two connections between holdfast's own pods.

These pods are separate from the system under test, so that a system with ineffective policies fails and is not skipped.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import cache

from hamcrest import equal_to

from holdfast.base.cleaning import CleanUps
from holdfast.base.errors import Broken, Unknown
from holdfast.base.waiting import Deadline, eventually
from holdfast.clients.reachability import ConnectionTarget, Outcome, knock
from holdfast.kube import Cluster
from holdfast.kube.admission import NotAdmitted
from holdfast.observer.probe_pods import CONTAINER, ECHO_PORT, ProbePods, remove_left
from holdfast.profiles.observer import Source

_ENFORCEMENT_TIMEOUT_S = 15.0  # for a new policy to take effect; the embedded cluster needs less than a second
_CONNECT_TIMEOUT_S = 2.0
_NOT_ENFORCED = "NetworkPolicies are not enforced here: a connection that a policy forbids succeeded"


@cache
def lacking(cluster: Cluster, run: str, source: Source) -> str:
    """Return why NetworkPolicies cannot be tested here, or "" if the cluster enforces them.

    The check runs once in a run, in pods with the image of `source`. Raises Unknown if even a permitted connection
    fails.
    """
    remove_left(cluster)
    clean_ups = CleanUps()
    try:
        return judge(_start_test_pods(ProbePods(cluster, run, clean_ups.add, source)))
    except NotAdmitted as error:
        return str(error)
    finally:
        clean_ups.run()


Attempts = Callable[[], dict[str, Outcome]]


def _start_test_pods(probe_pods: ProbePods) -> Attempts:
    """Start a client pod, an open pod and an isolated pod. Return a function that tries to connect to the last two."""
    namespace = probe_pods.namespace()
    caller = probe_pods.add("caller", namespace, "caller")
    servers = {
        "free": probe_pods.add("free", namespace, "free"),
        "fenced": probe_pods.add_isolated("x", namespace, "fenced"),
    }
    addresses = probe_pods.wait([caller, *servers.values()])
    targets = [ConnectionTarget(name, addresses[pod.name], ECHO_PORT) for name, pod in servers.items()]

    def try_connections() -> dict[str, Outcome]:
        results = knock(probe_pods.cluster, namespace, caller.name, CONTAINER, targets, _CONNECT_TIMEOUT_S)
        return {result.way.name: result.outcome for result in results}

    return try_connections


def judge(try_connections: Attempts) -> str:
    """Wait until only the isolated pod is unreachable, and return "". Return a skip reason if both stay reachable.

    Raises Unknown for any other outcome.
    """

    def observe(_: Deadline) -> tuple[Outcome, Outcome]:
        outcomes = try_connections()
        return outcomes["free"], outcomes["fenced"]

    enforced = (Outcome.ANSWERED, Outcome.BLOCKED)
    try:
        eventually(
            observe,
            equal_to(enforced),
            _ENFORCEMENT_TIMEOUT_S,
            "A permitted connection must succeed, and a forbidden one must be blocked",
        )
    except Broken as error:
        last = try_connections()
        if last["free"] is Outcome.ANSWERED and last["fenced"] is Outcome.ANSWERED:
            return _NOT_ENFORCED
        raise Unknown(f"it is unknown whether NetworkPolicies are enforced here.\n{error}") from error
    return ""
