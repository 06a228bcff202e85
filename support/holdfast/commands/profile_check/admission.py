"""`holdfast profile check` tells which scenarios admission control would make a run skip."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace

from holdfast.base.errors import ExitCode, Skipped
from holdfast.clusters.base import ClusterProvider
from holdfast.commands.profile_check.check import Checked
from holdfast.commands.profile_check.skips import Skip
from holdfast.discovery.namespace import at_once
from holdfast.faults.crashes.ephemeral import pull_warning
from holdfast.kube import ApiError, Cluster
from holdfast.kube.admission import denial
from holdfast.kube.workloads import instances
from holdfast.report.labels import bare_name_of
from holdfast.runner.dry_runs import DryRuns
from holdfast.runner.equipment import source_of_pods
from holdfast.runner.step_faults import BREAKING
from holdfast.runner.tags import promise_ids

_WITHIN_S = 20.0  # for those that are asked at once
_PROBED = "needs.network_policies"


def dry_runs_for(checked: Checked, cluster: Cluster, platform: ClusterProvider) -> DryRuns | None:
    """None where no run could begin anyway, or the API server does not answer."""
    if checked.profile is None or not checked.chosen or checked.exit_code == ExitCode.MISSING_RIGHT:
        return None
    try:
        source = source_of_pods([checked.profile], platform, cluster)
        return DryRuns(cluster, source, checked.profile.cluster.namespace, [checked.profile])
    except ApiError:
        return None


def with_own_pods(checked: Checked, dry: DryRuns | None, installing: str) -> Checked:
    """Without the scenarios whose observer, janitor or probe pods are denied. `installing`: why no observer came."""
    if dry is None:
        return checked
    used = {tag for _, tags in checked.chosen for tag in tags}
    wanted: Mapping[str, Callable[[], None]] = {
        "observer": dry.observer,
        "suite": dry.in_cluster,
        **({"janitor": dry.janitor} if used & BREAKING else {}),
        **({"probes": dry.probe_pods} if _PROBED in used else {}),
    }
    answers = at_once({name: _asking(ask) for name, ask in wanted.items()}, _WITHIN_S)
    for error in (one for one in answers.values() if isinstance(one, ApiError)):
        dry.note(error)
    why = {name: told for name, told in answers.items() if isinstance(told, str) and told}
    observer = installing if denial(installing) else why.get("observer", "")

    def reason(tags: set[str]) -> str:
        janitor, probes = why.get("janitor", ""), why.get("probes", "")
        return observer or (janitor if tags & BREAKING else "") or (probes if _PROBED in tags else "")

    checked = without(checked, [reason(tags) for _, tags in checked.chosen])
    if "suite" in why and not observer:
        return replace(checked, open=[*checked.open, f"`holdfast test --in-cluster` would not begin: {why['suite']}."])
    return checked


def _asking(ask: Callable[[], None]) -> Callable[[], str]:
    def asked() -> str:
        try:
            ask()
        except Skipped as why:
            return str(why)
        return ""

    return asked


def without(checked: Checked, reasons: list[str]) -> Checked:
    """Moves each chosen scenario that has a reason among the skipped ones."""
    skipped = {reason: list(skips) for reason, skips in checked.skipped.items()}
    pairs = list(zip(checked.chosen, reasons, strict=True))
    names = (bare_name_of(scenario) for _, scenario in checked.breaking)
    for (title, tags), reason in pairs:
        name = next(names) if tags & BREAKING else ""
        if reason:
            skipped.setdefault(reason, []).append(Skip(promise_ids(tags) or [title], name))
    of_faults = [reason for (_, tags), reason in pairs if tags & BREAKING]
    breaking = [one for one, reason in zip(checked.breaking, of_faults, strict=True) if not reason]
    chosen = [one for one, reason in pairs if not reason]
    return replace(checked, chosen=chosen, skipped=skipped, breaking=breaking, hit=checked.hit if breaking else [])


def with_open_questions(checked: Checked, dry: DryRuns | None) -> Checked:
    """With what no dry run has settled."""
    if dry is None:
        return checked
    lines = [f"No dry run was possible of {what}: a run may find that a policy denies them." for what in dry.untried]
    if checked.breaking and checked.snapshot:
        lines += _pull_warnings(checked, checked.snapshot, dry)
    return replace(checked, open=[*checked.open, *lines])


def _pull_warnings(checked: Checked, cluster: Cluster, dry: DryRuns) -> Iterator[str]:
    profile, warned = checked.profile, dict[str, list[str]]()
    for name, entry in profile.entries.items() if profile and dry.source.pull_secret else ():
        try:
            for pod in instances(cluster, profile.cluster.namespace if profile else "", entry)[:1]:
                warned.setdefault(pull_warning(cluster, pod, dry.source), []).append(name)
        except ApiError:  # told among the differences
            continue
    for why, names in warned.items():
        if why:
            yield f"Warning: a crash of {', '.join(names)} by an ephemeral container may be skipped, because {why}."
