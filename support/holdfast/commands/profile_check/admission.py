"""Predicts which scenarios a run would skip because admission control denies holdfast's pods."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial

from holdfast.base.errors import ExitCode, Skipped
from holdfast.base.limits import extend_timeout
from holdfast.clusters.base import ClusterProvider
from holdfast.commands.profile_check.check import ProfileCheckResult
from holdfast.commands.profile_check.skips import Skip
from holdfast.discovery.namespace import call_concurrently
from holdfast.faults.crashes.ephemeral import pull_warning
from holdfast.kube import ApiError, Cluster
from holdfast.kube.admission import denial_message
from holdfast.kube.workloads import list_owned_pods
from holdfast.language.step_faults import FAULT_TAGS
from holdfast.report.scenario_ids import bare_name_of
from holdfast.runner.cluster_setup import resolve_pod_source
from holdfast.runner.dry_runs import DryRuns
from holdfast.runner.tags import promise_ids

_TIMEOUT_S = 20.0  # for all concurrent dry runs together
_NEEDS_PROBE_PODS = "needs.network_policies"


def dry_runs_for(result: ProfileCheckResult, cluster: Cluster, platform: ClusterProvider) -> DryRuns | None:
    """Return a client for server-side dry runs, or None if no run could start or an API request fails."""
    if result.profile is None or not result.runnable or result.exit_code == ExitCode.MISSING_RIGHT:
        return None
    try:
        source = resolve_pod_source([result.profile], platform, cluster)
        return DryRuns(cluster, source, result.profile.cluster.namespace, [result.profile])
    except ApiError:
        return None


def skip_if_agents_denied(
    result: ProfileCheckResult, dry_runs: DryRuns | None, install_error: str
) -> ProfileCheckResult:
    """Return `result` with scenarios marked as skipped if admission control denies the pods that they need.

    Those are the observer, the janitor and probe pods. `install_error` says why the observer was not installed.
    """
    if dry_runs is None:
        return result
    all_tags: set[str] = set()
    for _, tags in result.runnable:
        all_tags.update(tags)
    requests: dict[str, Callable[[], None]] = {"observer": dry_runs.observer, "suite": dry_runs.in_cluster}
    if all_tags & FAULT_TAGS:
        requests["janitor"] = dry_runs.janitor
    if _NEEDS_PROBE_PODS in all_tags:
        requests["probes"] = dry_runs.probe_pods
    responses = call_concurrently(
        {name: partial(_denial_reason, request) for name, request in requests.items()}, extend_timeout(_TIMEOUT_S)
    )
    denials: dict[str, str] = {}
    for name, response in responses.items():
        if isinstance(response, ApiError):
            dry_runs.record_unchecked(response)
        elif response:
            denials[name] = response
    observer_denial = install_error if denial_message(install_error) else denials.get("observer", "")

    def skip_reason(tags: set[str]) -> str:
        """Return why a scenario with these tags would be skipped, or "" if it would run."""
        if observer_denial:
            return observer_denial
        if tags & FAULT_TAGS and "janitor" in denials:
            return denials["janitor"]
        return denials.get("probes", "") if _NEEDS_PROBE_PODS in tags else ""

    result = mark_skipped(result, [skip_reason(tags) for _, tags in result.runnable])
    if "suite" in denials and not observer_denial:
        warning = f"`holdfast test --in-cluster` would not start: {denials['suite']}."
        return replace(result, caveats=[*result.caveats, warning])
    return result


def _denial_reason(dry_run: Callable[[], None]) -> str:
    """Perform a server-side dry run. Return why it was denied, or "" if it was not."""
    try:
        dry_run()
    except Skipped as skip:
        return str(skip)
    return ""


def mark_skipped(result: ProfileCheckResult, reasons: list[str]) -> ProfileCheckResult:
    """Return `result` with some of its scenarios marked as skipped.

    `reasons` has one skip reason for each scenario in `result.runnable`. An empty reason keeps the scenario.
    """
    skipped = {reason: list(skips) for reason, skips in result.skipped.items()}
    pairs = list(zip(result.runnable, reasons, strict=True))
    names = (bare_name_of(scenario) for _, scenario in result.disruptive)
    for (title, tags), reason in pairs:
        name = next(names) if tags & FAULT_TAGS else ""
        if reason:
            skipped.setdefault(reason, []).append(Skip(promise_ids(tags) or [title], name))
    disruptive_reasons = [reason for (_, tags), reason in pairs if tags & FAULT_TAGS]
    disruptive = [
        scenario for scenario, reason in zip(result.disruptive, disruptive_reasons, strict=True) if not reason
    ]
    runnable = [scenario for scenario, reason in pairs if not reason]
    return replace(
        result,
        runnable=runnable,
        skipped=skipped,
        disruptive=disruptive,
        disruption_lines=result.disruption_lines if disruptive else [],
    )


def add_dry_run_warnings(result: ProfileCheckResult, dry_runs: DryRuns | None) -> ProfileCheckResult:
    """Return `result` with warnings about what the dry runs could not verify, such as image pulls."""
    if dry_runs is None:
        return result
    lines = [f"Could not dry-run {objects}. An admission policy may still deny them." for objects in dry_runs.unchecked]
    if result.disruptive and result.snapshot:
        lines += _pull_warnings(result, result.snapshot, dry_runs)
    return replace(result, caveats=[*result.caveats, *lines])


def _pull_warnings(result: ProfileCheckResult, cluster: Cluster, dry_runs: DryRuns) -> Iterator[str]:
    """Yield warnings about workloads whose pods may be unable to pull the image of an ephemeral container."""
    profile = result.profile
    if not profile or not dry_runs.source.pull_secret:
        return
    names_by_reason: dict[str, list[str]] = {}
    for name, entry in profile.entries.items():
        try:
            for pod in list_owned_pods(cluster, profile.namespace_of(name), entry)[:1]:
                names_by_reason.setdefault(pull_warning(cluster, pod, dry_runs.source), []).append(name)
        except ApiError:  # already reported as a difference from the profile
            continue
    for reason, names in names_by_reason.items():
        if reason:
            yield f"Warning: a crash of {', '.join(names)} by an ephemeral container may be skipped, because {reason}."
