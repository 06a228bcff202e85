"""A run that injects and reverts one fault, for tests to kill at any point. Arguments: KIND SECONDS RUN."""

from __future__ import annotations

import sys
from collections.abc import Callable, Mapping

from holdfast.base.limits import Limits
from holdfast.base.paths import state_dir
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.faults.base import Fault
from holdfast.faults.crashes import ProcessesKilled
from holdfast.faults.nodes import NodeFault
from holdfast.faults.pods import PodDeleted
from holdfast.faults.policies import PolicyPartition
from holdfast.faults.processes import ContainerRef, ProcessesFrozen
from holdfast.faults.releases import RolloutFault
from holdfast.faults.volumes import VolumeFull
from holdfast.kube import Cluster
from holdfast.observer.clients.reachability import ConnectionTarget
from holdfast.profiles import load_profile
from holdfast.runner.cluster_setup import open_fault_session
from holdfast.stores.redis.cluster import SERVER_PROCESSES as REDIS_SERVER
from holdfast_lab.embedded.platform import EmbeddedProvider

_SHOP = "jewelry-shop"
MACHINE = "holdfast-3"
SERVER = ContainerRef(_SHOP, "redis-2", "redis")
STORE = ContainerRef(_SHOP, "jewelry-shop-db-2", "postgres")
VOLUME = "/var/lib/postgresql/data"
_STATELESS = "nginx"
_CHANGE = {"metadata": {"annotations": {"holdfast.dev/tried": "a release that nobody ends"}}}

_WATCHER = {"app": "redis", "component": "sentinel"}
_CACHE = {"app": "redis", "component": "server"}
_WAY = ConnectionTarget(SERVER.pod, f"{SERVER.pod}.redis-headless.{_SHOP}", 6379, "resp")

FAULTS: Mapping[str, Callable[[float], Fault]] = {
    "processes-frozen": lambda seconds: ProcessesFrozen([SERVER], [REDIS_SERVER], seconds),
    "processes-killed": lambda _: ProcessesKilled(SERVER, [REDIS_SERVER]),
    "pod-deleted": lambda _: PodDeleted(_SHOP, SERVER.pod, by_force=True),
    "released": lambda seconds: RolloutFault(_SHOP, _STATELESS, _CHANGE, "an annotation", seconds),
    "parts-cut-off": lambda seconds: PolicyPartition(
        [ContainerRef(_SHOP, "redis-sentinel-2", "sentinel")], _WATCHER, [_WAY], _CACHE, [], seconds
    ),
    "volume-full": lambda seconds: VolumeFull(STORE, VOLUME, seconds),
    "machine-freeze": lambda seconds: NodeFault(EmbeddedProvider().node_faults, MACHINE, seconds, "freeze"),
    "machine-cut-off": lambda seconds: NodeFault(EmbeddedProvider().node_faults, MACHINE, seconds, "cut-off"),
    "machine-power-off": lambda seconds: NodeFault(EmbeddedProvider().node_faults, MACHINE, seconds, "power-off"),
}


def main(kind: str, seconds: float, run: str) -> None:
    """Inject a fault of this kind, wait for half of `seconds`, then revert it and verify that it has ended."""
    cluster = Cluster.connect(state_dir() / "kubeconfig", None)
    profile = load_profile(_SHOP)
    desk = open_fault_session(cluster, profile, Limits(), run, has_node_faults=kind.startswith("machine-"))
    print("open", flush=True)  # noqa: T201 (the test waits for this line)
    injection = desk.runner.inject(FAULTS[kind](seconds))
    SYSTEM_CLOCK.sleep(seconds / 2)  # leaves time to kill the run before the fault expires
    desk.runner.end(injection)
    desk.release()


if __name__ == "__main__":
    main(sys.argv[1], float(sys.argv[2]), sys.argv[3])
