"""The import names of release 15a9604, `support.*`, for steps that were written against it. Not part of the wheel."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from importlib import import_module
from importlib.abc import MetaPathFinder, SourceLoader
from importlib.machinery import ModuleSpec
from importlib.util import find_spec
from operator import attrgetter
from pkgutil import resolve_name
from types import ModuleType
from typing import Any

# Old module below `support` -> today's. The longest prefix counts.
_MODULES = {
    "systems": "holdfast_examples",
    "catalogue": "holdfast.base.catalogue",
    "cleaning": "holdfast.base.cleaning",
    "cli": "holdfast.cli",
    "clients": "holdfast.clients",
    "clients.ways": "holdfast.clients.reachability",
    "clients.dns": "holdfast_examples.persys_cloud.binding.dns",
    "clients.grpc": "holdfast_examples.svetu.binding.grpc",
    "faults.workers": "holdfast_examples.jewelry_shop.binding.background.child_killed",
    "cluster": "holdfast.kube",
    "cluster.rights": "holdfast.kube.rbac",
    "cluster.sign_in": "holdfast.kube.authentication",
    "components": "holdfast.checks",
    "components.autoscaler": "holdfast.checks.autoscaler",
    "components.background_jobs": "holdfast_examples.jewelry_shop.binding.background.jobs",
    "components.calls": "holdfast.checks.calls",
    "components.calls.counted": "holdfast.checks.calls.call_counts",
    "components.calls.disturbed": "holdfast.checks.calls.proxy_faults",
    "components.calls.pauses": "holdfast.checks.calls.backoff",
    "components.comparison": "holdfast.scenario.comparison",
    "components.configuration": "holdfast.checks.configuration",
    "components.configuration.changed": "holdfast_examples.common.binding.overrides",
    "components.configuration.drift": "holdfast.scenario.drift",
    "components.fault_injection": "holdfast.scenario.fault_injection",
    "components.incident": "holdfast.scenario.incident",
    "components.installation": "holdfast.scenario.installation",
    "components.leaders": "holdfast.stores.leaders",
    "components.looked_up": "holdfast.scenario.inspection_results",
    "components.lookups": "holdfast.checks.inspections",
    "components.postgres": "holdfast.stores.postgres",
    "components.postgres.cnpg": "holdfast.stores.postgres.managers.cnpg.manager",
    "components.postgres.patroni": "holdfast.stores.postgres.managers.patroni.manager",
    "components.postgres.sign_in": "holdfast.stores.postgres.authentication",
    "components.quota": "holdfast.checks.quota",
    "components.readiness": "holdfast.checks.workloads.readiness",
    "components.recovery": "holdfast.scenario.recovery",
    "components.redis": "holdfast.stores.redis",
    "components.redis.sign_in": "holdfast.stores.redis.authentication",
    "components.refusals": "holdfast.scenario.refusals",
    "components.sales": "holdfast_examples.common.binding.sales",
    "components.services": "holdfast.scenario.services",
    "components.single_roles": "holdfast.stores.split_brain",
    "components.stores": "holdfast.stores.words",
    "components.traffic": "holdfast.scenario.traffic",
    "components.web": "holdfast.checks.web",
    "components.web.any_system": "holdfast.checks.web.generic_system",
    "components.web.crowd": "holdfast.checks.load_ramp",
    "components.web.entrances": "holdfast.checks.web.ingress_nodes",
    "components.web.request_numbers": "holdfast.checks.web.request_ids",
    "components.web.shut_out": "holdfast.checks.web.observer_blocked",
    "components.web.tenants": "holdfast_examples.jewelry_shop.binding.tenants.answers",
    "components.web.written": "holdfast.checks.web.read_back",
    "components.workloads": "holdfast.checks.workloads",
    "components.workloads.access": "holdfast.stores.access",
    "components.workloads.cordons": "holdfast.scenario.cordons",
    "components.workloads.grpc_health": "holdfast.scenario.grpc_health",
    "components.workloads.in_effect": "holdfast.checks.workloads.fault_window",
    "components.workloads.workloads": "holdfast.scenario.workloads",
    "discovery": "holdfast.discovery",
    "discovery.check": "holdfast.runner.profile_check",
    "discovery.postgres": "holdfast.stores.postgres.discovery",
    "discovery.redis": "holdfast.stores.redis.discovery",
    "equipment": "holdfast.runner.equipment",
    "errors": "holdfast.base.errors",
    "evidence": "holdfast.report",
    "evidence.figures": "holdfast.report.metrics",
    "evidence.lost": "holdfast.report.dead_workers",
    "evidence.picture": "support.tests.screenshot",
    "evidence.places": "holdfast.report.folders",
    "expect": "holdfast.base.expect",
    "faults": "holdfast.faults",
    "faults.divergence": "holdfast.stores.postgres.divergence",
    "faults.machines": "holdfast.faults.nodes",
    "faults.ways": "holdfast_examples.persys_cloud.binding.packet_drop",
    "feature_files": "holdfast.base.feature_files",
    "in_cluster": "holdfast.runner.in_cluster",
    "interrupts": "holdfast.base.interrupts",
    "lifecycle": "holdfast.runner.lifecycle",
    "limits": "holdfast.base.limits",
    "locks": "holdfast.base.locks",
    "matchers": "holdfast.base.matchers",
    "observers": "holdfast.observer",
    "observers.agent.aside": "holdfast.observer.agent.probe_process",
    "observers.agent.asks": "holdfast.observer.agent.queries",
    "observers.agent.notes": "holdfast.observer.agent.ledger_ids",
    "observers.bars": "holdfast.verdicts.recovery_budget",
    "observers.strangers": "holdfast.observer.probe_pods",
    "paths": "holdfast.base.paths",
    "platforms": "holdfast.clusters",
    "platforms.embedded.entrance": "holdfast_lab.embedded.ingress",
    "platforms.embedded.fences": "holdfast_lab.embedded.netpol",
    "platforms.embedded.fences.machine": "holdfast_lab.embedded.netpol.node",
    "platforms.embedded.machine": "holdfast_lab.embedded.host",
    "platforms.guard": "holdfast_lab.node_fault_timer",
    "platforms.room": "holdfast_lab.capacity",
    "profile_commands": "holdfast.profile_commands",
    "profiles": "holdfast.profiles",
    "profiles.reference": "support.tests.profile_reference",
    "progress": "holdfast.base.progress",
    "provision": "holdfast_lab.provision",
    "running": "holdfast.runner",
    "running.again": "holdfast.runner.rerun",
    "running.agreed": "holdfast.runner.agreed_limits",
    "running.fence_gate": "holdfast.runner.netpol_preflight",
    "running.lint": "support.tests.lint",
    "running.step_lint": "support.tests.step_lint",
    "running.rights": "holdfast.runner.rbac",
    "running.written": "holdfast.runner.scenario_checks",
    "settings": "holdfast.base.settings",
    "suite": "holdfast.scenario.suite",
    "systems.bud_stack": "holdfast_examples.bud_stack.binding",
    "systems.hello_dd": "holdfast_examples.hello_dd.binding",
    "systems.installations": "holdfast.runner.installations",
    "systems.jewelry_shop": "holdfast_examples.jewelry_shop.binding",
    "systems.jewelry_shop.keepsakes": "holdfast_examples.jewelry_shop.binding.session_data",
    "systems.persys_cloud": "holdfast_examples.persys_cloud.binding",
    "systems.persys_cloud.ways": "holdfast_examples.persys_cloud.binding.tls_requests",
    "systems.svetu": "holdfast_examples.svetu.binding",
    "systems.svetu.instep": "holdfast_examples.svetu.binding.consistency",
    "systems.svetu.told": "holdfast_examples.svetu.binding.routing_logs",
    "unserved": "holdfast.scenario.outages",
    "waiting": "holdfast.base.waiting",
    "world": "holdfast.scenario.world",
    "yaml_files": "holdfast.base.yaml_files",
}
# Old name -> today's, in whichever module had it.
_RENAMED = {
    "AnySystem": "GenericSystem",
    "Aside": "ProbeProcess",
    "Bar": "RecoveryBudget",
    "Desk": "LeasedFaultSession",
    "Dialogue": "ExecSession",
    "DockerPlatform": "DockerProvider",
    "EmbeddedPlatform": "EmbeddedProvider",
    "Endangered": "PromisesAtRisk",
    "ExistingPlatform": "ExistingProvider",
    "FaultDesk": "FaultSession",
    "Fences": "Ruleset",
    "Figure": "PodUsage",
    "Figures": "PodMetrics",
    "InEffect": "FaultWindow",
    "InsideWay": "InClusterClient",
    "InstanceWay": "PodClient",
    "Led": "Store",
    "Life": "ContainerRestarts",
    "MachineFault": "NodeFault",
    "Machines": "NodeContainers",
    "Maker": "ClusterTool",
    "Newcomer": "AdmissionAttempt",
    "Platform": "ClusterProvider",
    "PlatformStatus": "ClusterStatus",
    "PublicWay": "IngressClient",
    "Revival": "LivenessRestart",
    "Right": "Permission",
    "Room": "SystemScheduler",
    "Severing": "ConnectionKill",
    "ShutOut": "AccessDenied",
    "Stranger": "ProbePod",
    "Strangers": "ProbePods",
    "Strength": "SystemHealth",
    "Unwatched": "UnobservedGap",
    "Watcher": "SentinelView",
    "Watchers": "SentinelViews",
    "WaysCut": "PacketsDropped",
    "open_fault_desk": "open_fault_session",
}
_SALES = "holdfast_examples.jewelry_shop.binding.sales"
# "old module:name" -> "module:name", for what has left its module.
_MOVED: dict[str, str] = {
    "components.postgres.failover:Failover": "holdfast.stores.postgres.failover:PostgresFailover",
    "components.postgres.failover:MOMENTS": "holdfast.stores.failover:MOMENTS",
    "components.redis.failover:demand_promotion": "holdfast.stores.failover:demand_promotion",
    "components.redis.failover:demand_writes_again": "holdfast.stores.failover:demand_writes_again",
    "components.postgres.ledger:read_stored": "holdfast.stores.ledger:read_stored",
    "components.postgres.ledger:keeps_what_was_confirmed": "holdfast.stores.ledger:keeps_what_was_confirmed",
    "components.postgres.cluster:Postgres": "holdfast.stores.postgres.kind:PostgresStore",
    "components.redis.cluster:Redis": "holdfast.stores.redis.kind:RedisStore",
    "components.redis.durability:find_on_master": f"{_SALES}.basket_place:find_on_master",
    "components.redis.durability:lies_on_the_master": f"{_SALES}.basket_place:lies_on_the_master",
    "components.postgres.replication_at_rest:is_visible_on": f"{_SALES}.visibility:is_visible_on",
    "components.stores:WRITERS": "support:WRITERS",
}
WRITERS = {"database": lambda system: system.database.write(), "cache": lambda system: system.cache.write()}
# Old module -> (class by its old name, old member, today's). The class gets the member back when it is imported.
_MEMBERS = {
    "components.leaders": [
        ("components.postgres.cluster:Postgres", "unrest", "unsettled"),
        ("components.redis.cluster:Redis", "unrest", "unsettled"),
    ],
}


def _today(old: str) -> str | None:
    """Today's name of an old module, None when there is no such module."""
    parts = old.split(".")[1:]
    for length in range(len(parts), 0, -1):
        if home := _MODULES.get(".".join(parts[:length])):
            name = ".".join([home, *parts[length:]])
            try:
                return name if find_spec(name) else None
            except ModuleNotFoundError:
                return None
    return None


def is_old(name: str) -> bool:
    """Whether 15a9604 had this module or package directly below `support`."""
    return name in _MODULES


def _place(module: str, name: str) -> tuple[str, str]:
    """Today's module and name for a name in an old module. The name may not exist there."""
    if moved := _MOVED.get(f"{module.partition('.')[2]}:{name}"):
        home, _, name = moved.partition(":")
        return home, name
    home = str(_today(module))
    return home, name if hasattr(import_module(home), name) else _RENAMED.get(name, name)


def import_for(old: str, local: str, attributes: Sequence[str]) -> str:
    """For `holdfast upgrade`: today's statement that binds `local` to what had this dotted name.

    Empty when there is none, or when one of the attributes that are read from it would then be missing.
    """
    module, _, name = old.rpartition(".")
    if today := _today(old):
        home, _, name = today.rpartition(".")
        wanted = [(_place(old, one), (today, one)) for one in attributes]
        fits = all(now == was and hasattr(import_module(today), now[1]) for now, was in wanted)
        fits = fits and bool(home) and old.partition(".")[2] not in _MEMBERS
    elif fits := bool(_today(module)):
        home, name = _place(module, name)
        fits = hasattr(import_module(home), name)
    return f"from {home} import {name}{f' as {local}' if local != name else ''}" if fits else ""


class _Aliases(MetaPathFinder, SourceLoader):  # type: ignore[misc]  # typeshed disagrees with itself
    """Each old module is a stand-in that hands out the objects of today's."""

    def find_spec(self, fullname: str, path: Sequence[str] | None, target: object = None) -> ModuleSpec | None:
        del path, target
        today = _today(fullname) if fullname.startswith(f"{__name__}.") else None
        spec = find_spec(today) if today else None
        if spec is None:
            return None
        return ModuleSpec(fullname, self, origin=spec.origin, is_package=spec.submodule_search_locations is not None)

    def exec_module(self, module: ModuleType) -> None:
        # Imported now: `inspect` asks every module for attributes, also in the middle of another import.
        old, today = module.__name__, import_module(str(_today(module.__name__)))

        def attribute(name: str) -> Any:
            if "__path__" in vars(module) and not name.startswith("__") and _today(f"{old}.{name}"):
                return import_module(f"{old}.{name}")
            if name == "__all__":
                return getattr(today, name, [one for one in vars(today) if not one.startswith("_")])
            home, name = _place(old, name)
            return getattr(import_module(home), name)

        vars(module)["__getattr__"] = attribute
        for owner, was, now in _MEMBERS.get(old.partition(".")[2], ()):
            setattr(resolve_name(f"{__name__}.{owner}"), was, property(attrgetter(now)))

    def get_filename(self, fullname: str) -> str:
        return fullname

    def get_data(self, path: str) -> bytes:
        """What `python -m support.cli` runs."""
        return f"import runpy; runpy.run_module({_today(path)!r}, run_name='__main__')".encode()


if __name__ == "support":  # `holdfast upgrade` only reads the tables
    sys.meta_path.insert(0, _Aliases())
