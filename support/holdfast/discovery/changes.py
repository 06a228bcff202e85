"""Attaches fixes to findings, tailored to the discovered installation. The fixes are defined beside their rules."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace

from holdfast.discovery.data_safety import protect_data
from holdfast.discovery.installation_kind import kind_of, with_installation_kind
from holdfast.discovery.workload import DeclaredWorkload, DiscoveredComponent
from holdfast.findings import rules
from holdfast.findings.change import Change
from holdfast.findings.finding import Finding, Stops
from holdfast.findings.fixer import Fixer
from holdfast.findings.keepers import is_known
from holdfast.profiles.workload import WorkloadSection

_HEALTH_PAGE = "health_page_of_profile"  # a key of `DiscoveredComponent.entry`


def with_fixes(installation: DiscoveredComponent | None, findings: Iterable[Finding]) -> list[Finding]:
    """Return the findings, each with the changes that fix it in this installation."""
    if installation is None:
        return list(findings)
    return [finding.changed_by(_changes_for(installation, finding)) for finding in findings]


def with_health_page(installation: DiscoveredComponent, entry: WorkloadSection) -> DiscoveredComponent:
    """Return the discovered application with its fixes rebuilt to use the profile's `health` path for probes."""
    port = entry.health_port or entry.port
    # A path with a query string is not used, because it may hold an API key.
    if installation.section != "workloads" or not entry.health or not port or "?" in entry.health:
        return installation
    installation = replace(
        installation, entry={**installation.entry, _HEALTH_PAGE: {"path": entry.health, "port": port}}
    )
    return replace(installation, risks=with_fixes(installation, installation.findings))


def _changes_for(installation: DiscoveredComponent, finding: Finding) -> list[Change]:
    """Return the changes that fix a finding without losing data, preferring a store-specific fix."""
    changes: Sequence[Change] = ()
    if finding.rule in installation.changes:
        changes = installation.changes[finding.rule](finding)
    elif installation.covers:
        changes = _general_fix(_fixer_for(installation, finding))
    if installation.covers:
        changes = protect_data(installation.covers[0], installation.data, finding.rule, changes)
    return [with_installation_kind(kind_of(installation), change) for change in changes or finding.changes]


def _general_fix(fixer: Fixer) -> list[Change]:
    """Return the technology-independent fix for the fixer's finding, or an empty list if there is none."""
    rule = fixer.finding.rule
    if fix := rules.ANY_WORKLOAD.fix_of(rule):
        return [fix(fixer)]
    if fix := rules.APPLICATION.fix_of(rule):
        # A store gets no command, because that would restart it.
        return [fix(fixer) if fixer.is_application else fixer.in_words(rule.fix)]
    if rules.wants_volume(rule):
        return [rules.add_volume(fixer)]
    belongs_in_manifests = is_known(fixer.workload, rule) or rule.stops is Stops.OUTAGE
    return [fixer.in_words(rule.fix)] if belongs_in_manifests else []


def _fixer_for(installation: DiscoveredComponent, finding: Finding) -> Fixer:
    """Return a Fixer for the workload and container that the finding is about."""
    workload = _workload_of(installation, finding)
    containers = {container["name"]: container for container in workload.containers}
    container = containers.get(installation.entry.get("container"), workload.containers[0])
    if installation.section == "workloads":  # its findings are about the container that receives the requests
        container = workload.container_with_port(installation.entry.get("port", 0)) or container
    return Fixer(
        finding,
        workload,
        container,
        is_application=installation.section == "workloads",
        health_page=installation.entry.get(_HEALTH_PAGE),
    )


def _workload_of(installation: DiscoveredComponent, finding: Finding) -> DeclaredWorkload:
    """Return the workload that the finding names, or else the installation's main one."""
    for workload in installation.covers:
        for part in workload.parts:
            if part.name == finding.about:
                return part
    return installation.covers[0]
