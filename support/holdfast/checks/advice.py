"""Advice for a failed scenario: the relevant findings, and which logs to read if there are none."""

from __future__ import annotations

import shlex
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property

from holdfast.base.explanation import Explanation, Suggestion, as_explanation
from holdfast.base.waiting import Deadline
from holdfast.checks.web.customers import Customers
from holdfast.discovery import namespace
from holdfast.discovery.changes import with_fixes
from holdfast.discovery.discover import classify_workloads
from holdfast.discovery.profile_findings import components_by_entry, findings_by_entry
from holdfast.discovery.workload import workloads
from holdfast.findings import rules
from holdfast.findings.commands import kubectl
from holdfast.findings.finding import Finding
from holdfast.kube.references import reference_to
from holdfast.profiles.workload import WorkloadSection
from holdfast.scenario.guards.safety import MEMBER_QUERY_TIMEOUT_S
from holdfast.scenario.injection.injector import find_injector
from holdfast.scenario.judging.blame import is_cited
from holdfast.scenario.platform.installation import Installation
from holdfast.scenario.platform.workloads import Pod
from holdfast.scenario.world import World
from holdfast.stores.common.base_store import BaseStore
from holdfast.stores.common.store import Store, takeover_budget

_MAX_LOGS = 2


@dataclass(frozen=True)
class Assessment:
    """The findings for the website or store that a scenario tests, read while no fault is active.

    Its methods and properties raise if a query to the cluster fails.
    """

    world: World

    @property
    def _system(self) -> Installation:
        return self.world.installation

    @cached_property
    def _namespace(self) -> namespace.Namespace:
        return namespace.read_namespace(self._system.cluster, self._system.namespace)

    @property
    def _stores(self) -> dict[str, BaseStore]:
        return {workload.name: workload for workload in self._system.workloads if isinstance(workload, BaseStore)}

    @cached_property
    def findings(self) -> list[Finding]:
        """The findings about configuration, without those about the current state, which the fault may have caused.

        The placement of a website's pods is left out too, because the fault may have moved them.
        """
        system = self._system
        findings: list[Finding] = []
        if system.is_website and not system.platform.is_kubernetes:  # these rules read Kubernetes objects
            return []
        if system.is_website:
            declared = findings_by_entry(self._namespace, system.profile)
            for name in (system.subject, *system.profile.site.workloads):
                findings.extend(finding for finding in declared.get(name, ()) if finding.rule is not rules.ONE_NODE)
        else:
            for store in self._stores.values():
                findings.extend(store.findings(Deadline(MEMBER_QUERY_TIMEOUT_S)))
        return [finding for finding in findings if finding.is_lasting]

    def relevant_findings(
        self, promises: Collection[str], message: Explanation | str, blamed: Sequence[Finding]
    ) -> list[Finding]:
        """Return the findings whose fixes are suggested for a failed step.

        These are workloads that are scaled too low, the findings that the check has blamed or that its failure cites,
        and those that explain one of the step's promises.
        """
        explanation = as_explanation(message)
        relevant = list(self._scaled_down())
        relevant.extend(self._with_fix(finding) for finding in blamed)
        for finding in self.findings:
            if is_cited(finding, explanation) or self._explains(finding, promises):
                relevant.append(finding)
        if self._system.is_website and any(finding.rule is rules.SINGLE_REPLICA for finding in relevant):
            relevant.extend(finding for finding in self.findings if finding.rule.hidden_by_single_replica)
        return relevant

    def relevant_findings_of(self, name: str, promises: Collection[str], explanation: Explanation) -> list[Finding]:
        """Return the findings of one workload or store that a failure cites, or that explain one of the promises."""
        if store := self._stores.get(name):
            findings = store.findings(Deadline(MEMBER_QUERY_TIMEOUT_S))
        elif not self._system.platform.is_kubernetes:
            return []
        else:
            declared = findings_by_entry(self._namespace, self._system.profile).get(name, ())
            findings = [finding for finding in declared if finding.rule is not rules.ONE_NODE]
        relevant = []
        for finding in findings:
            if finding.is_lasting and (is_cited(finding, explanation) or self._explains(finding, promises)):
                relevant.append(finding)
        if not store and any(finding.rule is rules.SINGLE_REPLICA for finding in relevant):
            relevant.extend(finding for finding in findings if finding.rule.hidden_by_single_replica)
        return relevant

    def settings_fingerprint(self) -> str:
        """Return a text that changes when a finding is fixed, even if only in a running server."""
        codes = {finding.code for finding in self.findings}
        parts = sorted(codes - {rules.ONE_NODE.code, rules.OUTDATED_PODS.code})
        if not self._system.is_website:
            for store in self._stores.values():
                if isinstance(store, Store):
                    parts.append(str(takeover_budget(store)))
        return " ".join(parts)

    def _explains(self, finding: Finding, promises: Collection[str]) -> bool:
        """Return whether the finding is a known reason for breaking one of the promises at the profile's limits."""
        has_own_limit = any(promise in self._system.profile.limits for promise in promises)
        if has_own_limit and finding.rule.assumes_default_limits:
            return False
        return any(promise in finding.explains for promise in promises)

    def _scaled_down(self) -> Iterator[Finding]:
        """Yield a finding, with its fix, for each workload that is scaled below the profile's replica count."""
        for state in self._system.parts.states():
            for finding in rules.detect_scaled_down(state):
                yield self._with_fix(finding)

    def _with_fix(self, finding: Finding) -> Finding:
        """Add this installation's fix to a finding whose `about` names an entry of the profile."""
        of_workload = finding.of(self._system.profile.entry(finding.about).name)
        if store := self._stores.get(finding.about):
            return store.with_fixes([of_workload])[0]
        if not self._system.platform.is_kubernetes:
            return of_workload
        objects, profile = self._namespace, self._system.profile
        if profile.shared_name(finding.about):
            profile = profile.seen_from(profile.namespace_of(finding.about))
            objects = namespace.read_namespace(self._system.cluster, profile.cluster.namespace)
        entries = components_by_entry(objects, profile, classify_workloads(objects, workloads(objects)))
        return with_fixes(entries.get(finding.about), [of_workload])[0]


def logs_to_read(world: World, since: datetime) -> list[Suggestion]:
    """Suggest which logs to read: first unhealthy pods, then workloads that the fault hit, then those under test."""
    system = world.installation
    injector = find_injector(world)
    hit_pods = injector.restarts.hit_pods if injector else set()
    subjects = _tested_entries(world)
    of_unhealthy, of_hit, of_subjects, of_others = [], [], [], []
    for name, entry in system.profile.entries.items():
        pods = system.parts.pods(name)
        unhealthy = [pod for pod in pods if pod.problem and not pod.leaving]
        pod_prefix = reference_to(system.profile.namespace_of(name), f"{entry.name}-", system.namespace)
        if unhealthy:
            of_unhealthy.append(_inspect_pod(system.at(name), entry, unhealthy[0]))
        elif any(pod.startswith(pod_prefix) for pod in hit_pods) or any(
            pod.started and pod.name in hit_pods for pod in pods
        ):
            of_hit.append(_suggest_logs(system.at(name), entry, since))
        elif name in subjects:
            of_subjects.append(_suggest_logs(system.at(name), entry, since))
        elif not hit_pods:
            of_others.append(_suggest_logs(system.at(name), entry, since))
    by_text: dict[str, Suggestion] = {}
    for suggestion in (*of_unhealthy, *of_hit, *of_subjects, *of_others):
        by_text.setdefault(suggestion.text, suggestion)
    return list(by_text.values())[:_MAX_LOGS]


def _tested_entries(world: World) -> Collection[str]:
    """Return the names, as in the profile, of the workloads and stores that the scenario tests."""
    names: list[str] = []
    if customers := world.things.find(Customers):  # their actions may go to any website
        for website in customers.systems.values():
            names.extend(website.profile.site.workloads)
    if names:
        return names
    system = world.installation
    if system.is_website:
        return system.profile.site.workloads
    return system.profile.entries if system.subject else ()


def _inspect_pod(system: Installation, entry: WorkloadSection, pod: Pod) -> Suggestion:
    """Suggest a command that shows why a pod is unhealthy."""
    if entry.is_compose_service:
        command = shlex.join(["docker", "logs", "--tail=100", pod.name])
    elif pod.restarts:
        command = kubectl(system.namespace, "logs", pod.name, *_container_flag(entry), "--previous")
    else:
        command = kubectl(system.namespace, "describe", "pod", pod.name)
    return Suggestion(f"the pod {pod.name}: {pod.problem}", command)


def _suggest_logs(system: Installation, entry: WorkloadSection, since: datetime) -> Suggestion:
    """Suggest the command that prints a workload's logs since the given time."""
    if entry.is_compose_service:
        logs = ["logs", "--timestamps", f"--since={since:%Y-%m-%dT%H:%M:%SZ}", *entry.names]
        command = shlex.join(["docker", "compose", "-p", system.namespace, *logs])
        return Suggestion(f"the logs of {entry.name} from {since:%H:%M:%S} UTC on", command)
    options = ("--prefix", "--timestamps", "--tail=-1", f"--since-time={since:%Y-%m-%dT%H:%M:%SZ}")
    command = kubectl(system.namespace, "logs", "-l", entry.selector, *_container_flag(entry), *options)
    shares_pods = sum(other.name == entry.name for other in system.profile.entries_in(system.namespace).values()) > 1
    source = f"{entry.name} (container {entry.container})" if shares_pods and entry.container else entry.name
    source = reference_to(system.namespace, source, system.profile.home_namespace)
    return Suggestion(f"the logs of {source} from {since:%H:%M:%S} UTC on", command)


def _container_flag(entry: WorkloadSection) -> list[str]:
    return ["-c", entry.container] if entry.container else []
