"""Makes sure that a suggested fix does not silently delete or split the data in a workload's pods."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from holdfast.discovery.applications import pod_data_of
from holdfast.discovery.workload import DeclaredWorkload, StoreData
from holdfast.findings import rules
from holdfast.findings.change import Change
from holdfast.findings.commands import all_of, kubectl
from holdfast.findings.finding import Rule
from holdfast.scenario.guards.pod_data.evidence import PodData


def protect_data(
    workload: DeclaredWorkload, data: StoreData | None, rule: Rule, changes: Sequence[Change]
) -> Sequence[Change]:
    """Return the changes in a form that is safe for the workload's data.

    A change that would empty a store is wrapped in commands that save and restore its data. If those are not known, as
    for any application, the change is described in words, without a command to paste.
    """
    if data is None and (pod_data := pod_data_of(workload)):
        return [_guard_application(workload, pod_data, rule, change) for change in changes]
    return [_guard_store(workload, data, rule, change) for change in changes]


def _guard_store(workload: DeclaredWorkload, data: StoreData | None, rule: Rule, change: Change) -> Change:
    """Return the change, with a warning and backup steps added if it would delete the store's data."""
    if not _empties_store(data, rule, change):
        return change
    warning = (
        f"THIS EMPTIES {workload.name}: its data is not on a persistent volume, and the change below replaces its pods."
    )
    if data and data.save and len(workload.pods) == workload.size == 1:
        save, restore = _save_and_restore(workload, data, warning)
        return replace(change, before=(save, *change.before), after=(restore, *change.after))
    back_up = Change(f"{warning} Back it up first, and test the restore; holdfast cannot suggest a command for that.")
    return Change(change.without_copy, before=(back_up,))


def _empties_store(data: StoreData | None, rule: Rule, change: Change) -> bool:
    """Return whether applying the change would delete the store's data."""
    if rules.wants_volume(rule):  # a new volume begins empty
        return True
    if data is None or data.lasts:
        return False
    upgrade_replaces_pods = bool(change.into) and not rule.fix_keeps_pods
    return rule in data.need_volume or upgrade_replaces_pods


def _guard_application(workload: DeclaredWorkload, data: PodData, rule: Rule, change: Change) -> Change:
    """Return the change, with a warning or without its command if it could lose or split an application's data."""
    in_words = change.without_copy
    if rule.fix_adds_pods and (reason := _why_not_scalable(workload, data, rule)):
        return Change(
            f"Do not add a pod to {workload.name} yet: {reason}. "
            f"First move the data to a store that all pods share. Only then: {in_words}"
        )
    if rule.fix_keeps_pods:
        return change
    if data.at_risk:
        warning = (
            f"THIS EMPTIES {workload.name}: its data is in its pods, and a change to their template replaces them. "
            "Move the data out of the pods before you make the changes below."
        )
        return Change(in_words, before=(Change(warning),))
    if rule.fix_adds_pods and data.has_persistent_volume:  # it is not known whether two pods can share the files
        return Change(in_words, after=change.after)
    if data.findings:
        evidence = "; ".join(finding.text for finding in data.findings)
        caution = Change(f"First check that {workload.name} keeps no data there: {evidence}.")
        return replace(change, before=(caution, *change.before))
    return change


def _why_not_scalable(workload: DeclaredWorkload, data: PodData, rule: Rule) -> str:
    """Return how another pod would harm an application's data, or an empty string if nothing shows that it would."""
    if data.at_risk:
        return "each pod would have its own data, and a new one starts empty"
    if workload.is_stateful:
        splits = rule is rules.SINGLE_REPLICA and data.has_persistent_volume
        return "each pod has a volume of its own, and a new one starts empty" if splits else ""
    if data.persistent_databases:
        return f"two pods would write to the database file {data.persistent_databases[0]}, or fail to mount its volume"
    return ""


def _save_and_restore(workload: DeclaredWorkload, data: StoreData, warning: str) -> tuple[Change, Change]:
    """Return the step that backs a store up before a change, and the step that restores it afterwards.

    The backup uses `set -C`, so that pasting it a second time cannot overwrite the only copy.
    """
    namespace = workload.around.name
    target = f"{workload.kind.lower()}/{workload.name}"
    file = f"{workload.name}.{data.suffix}"
    shell = ("-c", data.container, "--", "sh", "-c")
    save = kubectl(namespace, "exec", workload.pods[0]["metadata"]["name"], *shell, data.save)
    restore = kubectl(namespace, "exec", "-i", target, *shell, data.restore)
    wait = ""
    if workload.body["spec"].get("updateStrategy", {}).get("type") != "OnDelete":
        wait = kubectl(namespace, "rollout", "status", target)
    return (
        Change(
            f'{warning} Stop all writers, and save the data. Continue only if this prints "saved":',
            all_of(f"(set -C; umask 077; {save} > {file})", f"test -s {file}", "echo saved"),
            recipe="save-and-restore",
            in_words=f"{warning} Stop all writers, back it up, and test the restore first.",
        ),
        Change(
            f"When the new pod runs, restore the data. This replaces what {workload.name} holds by then{data.remark}. "
            f"Keep {file} out of git, and delete it once the pod is ready and you have checked your data:",
            all_of(f"test -s {file}", wait, f"{restore} < {file}"),
            recipe="save-and-restore",
            in_words=f"When the new pod runs, restore the backup into {workload.name}.",
        ),
    )
