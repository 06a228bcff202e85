"""Detects configuration drift: a system's objects must be unchanged when a fault is over."""

from __future__ import annotations

from holdfast.platforms.base import ConfigSnapshot as ConfigSnapshot
from holdfast.scenario.platform.installation import Installation
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints


def snapshot_config(system: Installation) -> ConfigSnapshot:
    """Read the labels and settings of the system's objects, without the replica counts that an autoscaler sets."""
    snapshot = dict(system.platform.configuration(system.namespace, system.owns))
    for namespace in system.profile.namespaces[1:]:
        if namespace in system.profile.fault_namespaces:  # a change elsewhere cannot be due to a fault
            for name, settings in system.platform.configuration(namespace, system.seen_from(namespace).owns).items():
                snapshot[f"{name} in {namespace}"] = settings
    return snapshot


def has_no_drift_from(before: ConfigSnapshot) -> ComplaintMatcher[ConfigSnapshot]:
    """Match a configuration snapshot that equals `before`.

    A mismatch names each changed setting, but not its value.
    """

    def complaints(now: ConfigSnapshot) -> list[str]:
        differences = [f"{name} was deleted" for name in before.keys() - now.keys()]
        differences.extend(f"{name} was added" for name in now.keys() - before.keys())
        for name in before.keys() & now.keys():
            for setting in before[name].keys() | now[name].keys():
                if before[name].get(setting) != now[name].get(setting):
                    differences.append(f"{name}: {setting} has changed")
        return sorted(differences)

    return without_complaints("labels, settings and replica counts as before the first fault", complaints)
