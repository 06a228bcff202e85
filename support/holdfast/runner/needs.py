"""Does this platform have what a scenario needs? Decided in one place, each answer with its reason."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any, TypeVar, cast

from behave.model_type import Status

from holdfast.base.errors import Skipped
from holdfast.base.waiting import is_own_trouble
from holdfast.checks.places import why_no_zones
from holdfast.clusters import lab
from holdfast.clusters.base import ClusterProvider
from holdfast.failover.external import opt_in
from holdfast.failover.store import KINDS
from holdfast.faults import volumes
from holdfast.faults.drain import why_no_drain
from holdfast.faults.node_agent.fault import why_no_agent
from holdfast.faults.processes import Place, unstoppable
from holdfast.kube import ApiError, Cluster, Json
from holdfast.kube.rollouts import why_not_released
from holdfast.kube.workloads import instances, is_ready, is_reserved, is_schedulable
from holdfast.profiles import Profile
from holdfast.profiles.stores import DATABASE, QUEUE
from holdfast.profiles.workload import WorkloadSection
from holdfast.programs import optional
from holdfast.runner import netpol_preflight, rbac
from holdfast.runner.run_hooks import hooks_for
from holdfast.runner.tags import Tag
from holdfast.scenario.platform.store_workload import component_of

T = TypeVar("T")


def skip_if_told(scenario: Any, step: Any) -> None:
    """A step that has raised Skipped is no error: its scenario is skipped from there on, with the reason."""
    if isinstance(step.exception, Skipped):
        reason, step.exception, step.error_message = str(step.exception), None, None
        step.status = Status.skipped
        scenario.skip(reason)


def decisive(needs: Iterable[Tag]) -> list[Tag]:
    """Those that must be met: with @needs.node_loss the node agent may stand in for the platform."""
    asked = list(needs)
    if any(one.name == "needs.node_loss" for one in asked):
        return [one for one in asked if one.name not in ("needs.node_power", "needs.node_network")]
    return asked


class Needs:
    """Asks the live cluster, the platform and the profile; each question at most once in a run."""

    def __init__(self, cluster: Cluster, platform: ClusterProvider, profile: Profile, run: str = "run") -> None:
        self._cluster, self._platform, self._profile, self._run = cluster, platform, profile, run
        self._known: dict[str, Any] = {}

    def about(self, profile: Profile) -> Needs:
        """The same for one subject of the profile; what is known of the cluster is shared."""
        narrowed = Needs(self._cluster, self._platform, profile, self._run)
        narrowed._known = self._known
        return narrowed

    def lacking(self, needs: Iterable[Tag]) -> str:
        """Why a scenario with these needs cannot run here; empty when it can."""
        return "; ".join(dict.fromkeys(filter(None, map(self._lacking, decisive(needs)))))

    def _lacking(self, need: Tag) -> str:
        word = need.name.removeprefix("needs.")
        special: dict[str, Callable[[], str]] = {
            "nodes.2": lambda: self._machines(2),
            "nodes.3": lambda: self._machines(3),
            "node_power": self._node_faults,
            "node_network": self._node_faults,
            "node_loss": self._node_loss,
            "node_agent": self._node_agent,
            "drain": lambda: self._once("drain", lambda: why_no_drain(self._cluster, self._profile)),
            "zones": lambda: why_no_zones(self._nodes),
            "metrics": lambda: self._once("metrics", self._metrics),
            "ingress": self._ingress,
            "network_policies": self._network_policies,
            "own.clusters": lambda: self._profile.lacking(word) or self._without_rights("clusters"),
            "sized_volumes": self._sized_volumes,
            "freezing": self._freezing,
            "growth": self._growth,
            "rollout": self._rollout,
            "load_generator": lambda: optional.why_unavailable(optional.VEGETA),
        }
        if word in special:
            return special[word]()
        key, _, part = word.partition(".")
        if part == "fail_over" and (
            why := self._profile.lacking(word) or opt_in.why_run_cannot_fail_over(self._profile)
        ):
            return why
        if key in KINDS and part in KINDS[key].asks:
            return KINDS[key].asks[part](self._cluster, self._profile)
        home = self._profile.cluster.namespace
        return self._profile.lacking(word) or lab.installed().lacking(self._cluster, home, need.name)

    def _machines(self, number: int) -> str:
        fit = [body for body in self._nodes if is_schedulable(body) and (not is_reserved(body) or self._is_used(body))]
        return (
            "" if len(fit) >= number else f"needs {number} nodes, {len(fit)} are ready and neither cordoned nor tainted"
        )

    def _is_used(self, machine: Json) -> bool:
        """A node that is reserved may be reserved for this very system."""
        home, parts = self._profile.cluster.namespace, self._serving or self._profile.entries.values()
        pods = (pod for part in parts for pod in instances(self._cluster, home, part))
        return any(pod["spec"].get("nodeName") == machine["metadata"]["name"] for pod in pods)

    @property
    def _nodes(self) -> list[Json]:
        return self._once("nodes", lambda: self._cluster.list("nodes"))

    def _once(self, what: str, ask: Callable[[], T]) -> T:
        if what not in self._known:
            self._known[what] = ask()
        return cast(T, self._known[what])

    def _node_faults(self) -> str:
        given = self._platform.node_faults
        return "" if given else f"the platform {self._platform.name} cannot make nodes fail"

    def _node_loss(self) -> str:
        if not (why := self._node_faults()):
            return ""
        instead = self._profile.lacking("destructive") or self._node_agent()
        return f"{why}, nor can the node's pods be cut off instead ({instead})" if instead else ""

    def _node_agent(self) -> str:
        return self._once("agent", lambda: why_no_agent(self._cluster, self._profile))

    def _metrics(self) -> str:
        """One that is there and does not answer is no lack: that the system can do with it is what is promised."""
        try:
            self._cluster.get("apiservices", "v1beta1.metrics.k8s.io")
        except ApiError as error:
            if is_own_trouble(error):
                raise
            return hooks_for(self._platform).why_no_metrics()
        return ""

    def _network_policies(self) -> str:
        if told := self._profile.lacking("network_policies") or self._without_rights("fences"):
            return told
        return netpol_preflight.lacking(self._cluster, self._run, self._profile.observer)

    def _without_rights(self, use: str) -> str:
        return self._once(use, lambda: rbac.why_not(self._cluster, self._profile, use))

    def _sized_volumes(self) -> str:
        """Without a ready pod to ask, nothing is lacking: the fault itself refuses a volume without a size."""
        part = next((one for one in self._profile.section(DATABASE).values() if one.volume), None)
        place = self._member_of(part)
        return volumes.lacking(self._cluster, place, part.volume.path) if part and part.volume and place else ""

    def _freezing(self) -> str:
        """Checked on the website's backend, else on the database or queue: a cache can pause its clients instead."""
        profile = self._profile
        if not self._node_agent():
            return ""
        serving = [name for site in profile.web.values() for name in site.workloads]
        name = next(iter([*serving[-1:], *profile.section(DATABASE), *profile.section(QUEUE)]), "")
        place = self._member_of(profile.entries.get(name))
        if (told := profile.lacking("exec")) or place is None:
            return told
        why = unstoppable(self._cluster, place, component_of(profile, name).processes_of(profile.entry(name)))
        return f"{why}; otherwise {self._node_agent()}" if why else ""

    def _member_of(self, part: WorkloadSection | None) -> Place | None:
        """A ready instance, None when there is none."""
        home = self._profile.cluster.namespace
        pods = instances(self._cluster, home, part) if part else []
        ready = [body["metadata"]["name"] for body in pods if is_ready(body)]
        return Place(home, ready[0], part.container, part.port) if part and ready else None

    @property
    def _serving(self) -> list[WorkloadSection]:
        """What serves the websites, from the Ingress inwards."""
        return [self._profile.entry(name) for site in self._profile.web.values() for name in site.workloads]

    def _growth(self) -> str:
        scaled = any(part.autoscaler for part in self._serving)
        return "" if scaled else "the profile names no autoscaler of what serves the website"

    def _rollout(self) -> str:
        home = self._profile.cluster.namespace
        return next(filter(None, (why_not_released(self._cluster, home, part) for part in self._serving)), "")

    def _ingress(self) -> str:
        found = self._cluster.list("ingresses", self._profile.cluster.namespace)
        return "" if found or any(one.address for one in self._profile.web.values()) else "there is no public entrance"
