"""Cuts all members of a store off from the Kubernetes API, as an outage of the control plane does.

The members still reach each other and their clients. The API server itself is not touched.
An API that responds only now and then is not simulated. It can make Patroni demote a primary even with `failsafe_mode`.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace

from holdfast.base.errors import Skipped, Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.faults.node_agent.effects import PodsCutOff, bidirectional_rules
from holdfast.findings.finding import Finding
from holdfast.kube import ApiError, Cluster, Json
from holdfast.scenario.incident import wait_until
from holdfast.scenario.injection import disturbances
from holdfast.scenario.judging.blame import attribute_to
from holdfast.scenario.world import World
from holdfast.stores.common.failover import Failover, prepare_failover
from holdfast.stores.common.store import store_of

_AFTERMATH_S = 20.0  # members race for the expired leader lease when the API is back: two of Patroni's default loops
_MARGIN_S = 2.0  # the lease is read this long after the fault's start, and before its end


def api_endpoints(cluster: Cluster) -> list[tuple[str, int]]:
    """Return the address and port of the Service `kubernetes`, and of each API server behind it.

    Both are needed: Patroni can bypass the Service, and some CNIs translate its address inside the pod.
    Raise Skipped if the account may not read them.
    """
    try:
        service = cluster.get("services", "kubernetes", "default")["spec"]
        endpoint_slice = cluster.get("endpointslices", "kubernetes", "default")
    except ApiError as error:
        if error.status != 403:
            raise
        raise Skipped(
            "this account may not read the Service and the EndpointSlice default/kubernetes, which have the API's "
            "addresses: `holdfast rights` prints the roles to grant"
        ) from error
    endpoints = [(address, service["ports"][0]["port"]) for address in service["clusterIPs"]]
    for server in endpoint_slice["endpoints"]:
        endpoints.extend((address, endpoint_slice["ports"][0]["port"]) for address in server["addresses"])
    return endpoints


def cut_off_from_api(
    world: World,
    noun: str,
    seconds: float,
    read_renewal: Callable[[], str],
    find_risks: Callable[[], Sequence[Finding]],
) -> Failover:
    """Drop the packets between all members and the API, and wait until the members have got over its return.

    Without that wait, a later step would judge the first seconds, in which no failover manager has reacted yet.
    `read_renewal` returns when the leader lease was last renewed, or "" if the store keeps none in the API.
    `find_risks` returns the settings under which the store stops without the API.
    """
    store = store_of(world.installation, noun)
    system = store.system
    settings = disturbances.job_settings(system)
    endpoints = api_endpoints(system.cluster)
    packet_rules: list[Json] = []
    for address, port in endpoints:
        packet_rules.extend(bidirectional_rules(1, addresses=[address], other_ports=[port]))

    # A healthy store takes the writes for the whole fault, so they keep their base rate.
    world.traffic.specification = replace(world.traffic.specification, dense_during_fault=False)
    incident = prepare_failover(world, noun)
    incident.missing = "missing after the Kubernetes API was back"
    incident.known_downtime_causes = attribute_to(store.name, find_risks())
    if not read_renewal():  # no lease would show that the fault has missed
        for pod_object in system.parts.pod_objects(store.name):
            _require_known_api_host(pod_object, store.entry.container, endpoints)

    members = store.ready_pods()
    names = [pod.name for pod in members]
    description = "cut off from the Kubernetes API"
    fault = PodsCutOff(settings, system.namespace, names, seconds, description, packet_rules, endpoints)
    fault.probed = False  # for the data guard: a liveness probe that needs the API fails, and restarts every member
    incident.inject(fault, hit=members)
    require_lease_not_renewed(world, read_renewal, incident.at + seconds)
    incident.await_end()
    wait_until(world, SYSTEM_CLOCK.now() + _AFTERMATH_S, "The wait after the API's return did not finish")
    return incident


def _require_known_api_host(pod: Json, container: str, endpoints: Sequence[tuple[str, int]]) -> None:
    """Raise Skipped if the container is told to reach the API at another address, as some providers' webhooks do."""
    addresses = {address for address, _ in endpoints}
    for spec in pod["spec"]["containers"]:
        variables = {variable["name"]: variable.get("value", "") for variable in spec.get("env", [])}
        host = variables.get("KUBERNETES_SERVICE_HOST")
        if spec["name"] != container or host is None:
            continue
        if host not in addresses and not host.startswith("kubernetes.default"):
            raise Skipped(
                "the store's pods set their own KUBERNETES_SERVICE_HOST, "
                "and holdfast blocks only the addresses of the Service default/kubernetes"
            )


def require_lease_not_renewed(world: World, read_renewal: Callable[[], str], fault_ends_at: float) -> None:
    """Raise Unknown if the leader lease is renewed during the fault, because a member then still reaches the API."""
    reason = "The wait for the fault's end did not finish"
    wait_until(world, SYSTEM_CLOCK.now() + _MARGIN_S, reason)  # a request may have been in flight
    at_start = read_renewal()
    wait_until(world, fault_ends_at - _MARGIN_S, reason)
    if read_renewal() != at_start and SYSTEM_CLOCK.now() < fault_ends_at:
        headline = "The store renewed its leader lease during the fault, so it still reached the Kubernetes API."
        remedy = (
            "Check whether its pods use a proxy or another KUBERNETES_SERVICE_HOST, or whether one was replaced: "
            "holdfast blocks only the addresses of default/kubernetes, in the pods that ran at the start."
        )
        raise Unknown(Explanation(headline, remedies=[remedy]))
