"""Checks whether the cluster enforces NetworkPolicies, with two connections between holdfast's own pods.

These pods are separate from the system under test, so that a system with ineffective policies fails and is not skipped.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import cache

from hamcrest import equal_to

from holdfast.base.cleaning import CleanUps
from holdfast.base.errors import Broken, Unknown, explanation_of
from holdfast.base.waiting import Deadline, eventually
from holdfast.kube import Cluster
from holdfast.kube.admission import NotAdmitted
from holdfast.observer.clients.reachability import ConnectionOutcome, ConnectionTarget, try_tcp_connects
from holdfast.observer.probe_pods import CONTAINER, ECHO_PORT, ProbePods, remove_abandoned_namespaces
from holdfast.profiles.observer import ObserverSection

_ENFORCEMENT_TIMEOUT_S = 15.0  # for a new policy to take effect; the embedded cluster needs less than a second
_CONNECT_TIMEOUT_S = 2.0
_NOT_ENFORCED = "NetworkPolicies are not enforced here: a connection that a policy forbids succeeded"


@cache
def why_policies_untestable(cluster: Cluster, run: str, source: ObserverSection) -> str:
    """Return why NetworkPolicies cannot be tested here, or "" if the cluster enforces them.

    The check runs once in a run, in pods with the image of `source`. Raises Unknown if even a permitted connection
    fails.
    """
    remove_abandoned_namespaces(cluster)
    clean_ups = CleanUps()
    try:
        return await_enforcement(_start_test_pods(ProbePods(cluster, run, clean_ups.add, source)))
    except NotAdmitted as error:
        return str(error)
    finally:
        clean_ups.run()


ConnectionTest = Callable[[], dict[str, ConnectionOutcome]]


def _start_test_pods(probe_pods: ProbePods) -> ConnectionTest:
    """Start a client pod, an open pod and an isolated pod. Return a function that tries to connect to the last two."""
    namespace = probe_pods.namespace()
    caller = probe_pods.add("caller", namespace, "caller")
    servers = {
        "free": probe_pods.add("free", namespace, "free"),
        "fenced": probe_pods.add_isolated("x", namespace, "fenced"),
    }
    addresses = probe_pods.wait([caller, *servers.values()])
    targets = [ConnectionTarget(name, addresses[pod.name], ECHO_PORT) for name, pod in servers.items()]

    def try_connections() -> dict[str, ConnectionOutcome]:
        results = try_tcp_connects(probe_pods.cluster, namespace, caller.name, CONTAINER, targets, _CONNECT_TIMEOUT_S)
        return {result.target.name: result.outcome for result in results}

    return try_connections


def await_enforcement(try_connections: ConnectionTest) -> str:
    """Wait until the open pod is reachable and the isolated pod is not, and return "".

    Return a skip reason if the two pods both stay reachable. Raises Unknown for any other outcome.
    """

    def observe(_: Deadline) -> tuple[ConnectionOutcome, ConnectionOutcome]:
        outcomes = try_connections()
        return outcomes["free"], outcomes["fenced"]

    enforced = (ConnectionOutcome.ANSWERED, ConnectionOutcome.BLOCKED)
    try:
        eventually(
            observe,
            equal_to(enforced),
            _ENFORCEMENT_TIMEOUT_S,
            "A permitted connection must succeed, and a forbidden one must be blocked",
        )
    except Broken as error:
        last = try_connections()
        if last["free"] is ConnectionOutcome.ANSWERED and last["fenced"] is ConnectionOutcome.ANSWERED:
            return _NOT_ENFORCED
        headline = "it is unknown whether NetworkPolicies are enforced here."
        raise Unknown(explanation_of(error).with_headline(headline)) from error
    return ""
