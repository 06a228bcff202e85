"""Checks whether the platform meets a scenario's @needs tags, and gives the skip reason if it does not."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from itertools import chain
from typing import Any, TypeVar, cast

from behave.model_type import Status

from holdfast.base.errors import Skipped
from holdfast.checks.failure_domains import why_no_zones
from holdfast.clusters import lab
from holdfast.clusters.base import ClusterProvider
from holdfast.faults import volumes
from holdfast.faults.drain import why_no_drain
from holdfast.faults.node_agent.fault import why_no_agent
from holdfast.faults.processes import ContainerRef, why_cannot_freeze
from holdfast.kube import Cluster, Forbidden, Json, NotFound
from holdfast.kube.rollouts import why_cannot_roll_out
from holdfast.kube.workloads import has_blocking_taint, is_ready, is_schedulable, list_owned_pods
from holdfast.language import vocabulary
from holdfast.language.grammar import is_disruptive
from holdfast.language.own_steps import registry
from holdfast.platforms.base import Platform
from holdfast.profiles import Profile
from holdfast.profiles.stores import DATABASE, QUEUE
from holdfast.profiles.workload import WorkloadSection
from holdfast.programs import optional
from holdfast.runner.tags import Tag
from holdfast.runner.tags import needs as needs_among
from holdfast.scenario.platform.store_workload import workload_class_for
from holdfast.stores.common.store_kind import KINDS
lazy from holdfast.runner import netpol_preflight, rbac
lazy from holdfast.runner.run_hooks import hooks_for
lazy from holdfast.stores.common.external import opt_in
lazy from holdfast.watch.command_step import declare_command

T = TypeVar("T")


def skip_if_requested(scenario: Any, step: Any) -> None:
    """If a step has raised Skipped, clear its error and skip the rest of the scenario with that reason."""
    if isinstance(step.exception, Skipped):
        reason, step.exception, step.error_message = str(step.exception), None, None
        step.status = Status.skipped
        scenario.skip(reason)


def effective_needs(needs: Iterable[Tag]) -> list[Tag]:
    """Return the @needs tags that must be met.

    @needs.node_loss replaces the tags for node power and network, because the node agent can simulate the loss.
    Either way, it implies @needs.destructive.
    """
    tags = list(needs)
    if any(tag.name == "needs.node_loss" for tag in tags):
        kept = [tag for tag in tags if tag.name not in ("needs.node_power", "needs.node_network")]
        return [*needs_among({"needs.destructive"}), *kept]
    return tags


def why_faults_are_missing(platform: Platform, scenario: Any) -> str:
    """Return a skip reason if a shipped step of the scenario injects a fault, and the platform offers none.

    The team's commands and its own steps need nothing from the platform.
    """
    if not platform.why_no_faults:
        return ""
    for definition in filter(None, map(registry.find_step_definition, scenario.all_steps)):
        is_command = getattr(definition.func, "hits", None) is declare_command
        if is_disruptive(definition.func) and vocabulary.is_shipped(definition.location.filename) and not is_command:
            return platform.why_no_faults
    return ""


def why_subject_is_protected(profile: Profile, subject: str, tags: Collection[str]) -> str:
    """Return the opt-in that a disruptive scenario about a store in another namespace lacks, or ""."""
    is_disruptive = "disruptive" in tags or "destructive" in tags
    return profile.why_no_faults_on(subject) if is_disruptive and subject in profile.stores else ""


class NeedsChecker:
    """Checks @needs tags against the cluster, its provider and the profile. It caches facts about the cluster."""

    def __init__(self, cluster: Cluster, platform: ClusterProvider, profile: Profile, run: str = "run") -> None:
        self._cluster, self._platform, self._profile, self._run = cluster, platform, profile, run
        self._cache: dict[str, Any] = {}

    def for_profile(self, profile: Profile) -> NeedsChecker:
        """Return a checker for another profile, which shares this one's cache."""
        narrowed = NeedsChecker(self._cluster, self._platform, profile, self._run)
        narrowed._cache = self._cache
        return narrowed

    def why_unmet(self, needs: Iterable[Tag]) -> str:
        """Return why a scenario with these @needs tags cannot run here, or "" if it can."""
        return "; ".join(dict.fromkeys(filter(None, map(self._why_unmet, effective_needs(needs)))))

    def _why_unmet(self, need: Tag) -> str:
        """Return why one @needs tag is not met, or "" if it is."""
        name = need.name.removeprefix("needs.")
        checks: dict[str, Callable[[], str]] = {
            "kubernetes": lambda: "",
            "nodes.2": lambda: self._why_too_few_nodes(2),
            "nodes.3": lambda: self._why_too_few_nodes(3),
            "node_power": self._why_no_node_faults,
            "node_network": self._why_no_node_faults,
            "node_loss": self._why_no_node_loss,
            "node_agent": self._why_no_node_agent,
            "drain": lambda: why_no_drain(self._profile),
            "zones": lambda: why_no_zones(self._nodes),
            "metrics": lambda: self._cached("metrics", self._why_no_metrics),
            "ingress": self._why_no_ingress,
            "network_policies": self._why_no_network_policies,
            "own.clusters": lambda: self._profile.unmet_need(name) or self._why_not_permitted("clusters"),
            "sized_volumes": self._why_no_sized_volumes,
            "freezing": self._why_no_freezing,
            "growth": self._why_no_autoscaler,
            "rollout": self._why_no_rollout,
            "load_generator": lambda: optional.why_unavailable(optional.VEGETA),
        }
        if name in checks:
            return checks[name]()
        key, _, ability = name.partition(".")
        if ability == "fail_over" and (
            reason := self._profile.unmet_need(name) or opt_in.why_run_cannot_fail_over(self._profile)
        ):
            return reason
        if key in KINDS and ability in KINDS[key].asks:
            return KINDS[key].asks[ability](self._cluster, self._profile)
        namespace = self._profile.cluster.namespace
        return self._profile.unmet_need(name) or lab.installed().why_tag_unmet(self._cluster, namespace, need.name)

    def _why_too_few_nodes(self, required: int) -> str:
        """Return a skip reason if fewer nodes than required can run the system's pods, or ""."""
        usable = [
            node
            for node in self._nodes
            if is_schedulable(node) and (not has_blocking_taint(node) or self._hosts_tested_pod(node))
        ]
        if len(usable) >= required:
            return ""
        return f"needs {required} nodes, {len(usable)} are ready and neither cordoned nor tainted"

    def _hosts_tested_pod(self, node: Json) -> bool:
        """Return whether a node runs a pod of the system under test.

        A tainted node may be reserved for that system.
        """
        pods: list[Json] = []
        for name, workload in (self._website_workloads or self._profile.entries).items():
            pods += list_owned_pods(self._cluster, self._profile.namespace_of(name), workload)
        return any(pod["spec"].get("nodeName") == node["metadata"]["name"] for pod in pods)

    @property
    def _nodes(self) -> list[Json]:
        """The cluster's nodes, listed once."""
        return self._cached("nodes", lambda: self._cluster.list("nodes"))

    def _cached(self, key: str, compute: Callable[[], T]) -> T:
        """Return the cached value for a key, and compute it on first use."""
        if key not in self._cache:
            self._cache[key] = compute()
        return cast(T, self._cache[key])

    def _why_no_node_faults(self) -> str:
        """Return a skip reason if the cluster's provider cannot power off or disconnect nodes, or ""."""
        supported = self._platform.node_faults
        return "" if supported else f"the platform {self._platform.name} cannot make nodes fail"

    def _why_no_node_loss(self) -> str:
        """Return a skip reason if neither the provider nor the node agent can simulate the loss of a node, or ""."""
        if not (reason := self._why_no_node_faults()):
            return ""
        fallback_problem = self._why_no_node_agent()
        return f"{reason}, nor can the node's pods be cut off instead ({fallback_problem})" if fallback_problem else ""

    def _why_no_node_agent(self) -> str:
        """Return why the node agent cannot be used, or "" if it can."""
        return why_no_agent(self._profile)

    def _why_no_metrics(self) -> str:
        """Return a skip reason if no metrics API is registered, or "".

        An API that is registered but does not respond is no reason to skip: the scenario is meant to detect that.
        """
        try:
            self._cluster.get("apiservices", "v1beta1.metrics.k8s.io")
        except Forbidden, NotFound:
            return hooks_for(self._platform).why_no_metrics()
        return ""

    def _why_no_network_policies(self) -> str:
        """Return why NetworkPolicies cannot be tested on this cluster, or "" if they can."""
        if reason := self._profile.unmet_need("network_policies") or self._why_not_permitted("fences"):
            return reason
        return netpol_preflight.why_policies_untestable(self._cluster, self._run, self._profile.observer)

    def _why_not_permitted(self, group: str) -> str:
        """Return a skip reason if the account lacks a permission of this group in rbac.yaml, or ""."""
        return self._cached(group, lambda: rbac.why_not_permitted(self._cluster, self._profile, group))

    def _why_no_sized_volumes(self) -> str:
        """Return a skip reason if the database's volume is not limited to the size of its claim, or "".

        Without a ready pod to check, this returns "": the fault itself rejects a volume without a size limit.
        """
        workload = next((database for database in self._profile.section(DATABASE).values() if database.volume), None)
        container = self._find_ready_container(workload)
        if workload and workload.volume and container:
            return volumes.why_cannot_fill(self._cluster, container, workload.volume.path)
        return ""

    def _why_no_freezing(self) -> str:
        """Return why the target's processes cannot be frozen, or "" if they can.

        It checks the website's backend, or else the database or queue. A cache can pause its clients instead.
        """
        profile = self._profile
        if not self._why_no_node_agent():
            return ""
        serving = list(chain.from_iterable(site.workloads for site in profile.web.values()))
        name = next(iter([*serving[-1:], *profile.section(DATABASE), *profile.section(QUEUE)]), "")
        container = self._find_ready_container(profile.entries.get(name))
        if (exec_problem := profile.unmet_need("exec")) or container is None:
            return exec_problem
        reason = why_cannot_freeze(
            self._cluster, container, workload_class_for(profile, name).processes_of(profile.entry(name))
        )
        return f"{reason}; otherwise {self._why_no_node_agent()}" if reason else ""

    def _find_ready_container(self, workload: WorkloadSection | None) -> ContainerRef | None:
        """Return the container in a ready pod of the workload, or None if no pod is ready."""
        namespace = (workload.kubernetes_namespace if workload else "") or self._profile.home_namespace
        pods = list_owned_pods(self._cluster, namespace, workload) if workload else []
        ready = [pod["metadata"]["name"] for pod in pods if is_ready(pod)]
        return ContainerRef(namespace, ready[0], workload.container, workload.port) if workload and ready else None

    @property
    def _website_workloads(self) -> dict[str, WorkloadSection]:
        """The workloads that serve the websites, in order from the Ingress to the backend."""
        names = chain.from_iterable(site.workloads for site in self._profile.web.values())
        return {name: self._profile.entry(name) for name in names}

    def _why_no_autoscaler(self) -> str:
        """Return a skip reason if none of the website's workloads has an autoscaler in the profile, or ""."""
        scaled = any(workload.autoscaler for workload in self._website_workloads.values())
        return "" if scaled else "the profile names no autoscaler for the website's workloads"

    def _why_no_rollout(self) -> str:
        """Return why holdfast cannot roll out a new version of the website's workloads, or "" if it can."""
        for name, workload in self._website_workloads.items():
            if self._profile.why_no_faults_on(name):  # only a step that rolls out this one is skipped
                continue
            if reason := why_cannot_roll_out(self._cluster, self._profile.namespace_of(name), workload):
                return reason
        return ""

    def _why_no_ingress(self) -> str:
        """Return a skip reason if there is neither an Ingress nor a website with a public address, or ""."""
        ingresses = self._cluster.list("ingresses", self._profile.cluster.namespace)
        if ingresses or any(site.address for site in self._profile.web.values()):
            return ""
        return "there is no Ingress, and the profile gives no public address"
