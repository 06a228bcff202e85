"""The API for a restore drill, which restores a store's backup as a copy in another namespace.

The copy is a fault, `RestoredCopyFault`: it is checked for safety, isolated, recorded for the janitor and deleted
afterwards. Its pods carry the labels `COPY`. `RestoreMeasurement` reports its duration and its data loss.
"""

from holdfast.base.paths import workspace_dir
from holdfast.base.text import NotUtf8, decode
from holdfast.facts.attach import attach_measurements
from holdfast.facts.restores import RestoreMeasurement
from holdfast.faults.copies import COPY, RestoredCopyFault, check_restore_namespace
from holdfast.faults.copies.isolation import namespace_peer
from holdfast.faults.copies.objects import pod_in
from holdfast.faults.copies.refusals import reject_restore
from holdfast.observer.install import NAMESPACE
from holdfast.observer.own_pods import PROBES, outside_mesh
from holdfast.profiles.observer import ObserverSection
from holdfast.verdicts.restore import DurationBounds, format_time_span

__all__ = [
    "COPY",
    "NAMESPACE",
    "PROBES",
    "DurationBounds",
    "NotUtf8",
    "ObserverSection",
    "RestoreMeasurement",
    "RestoredCopyFault",
    "attach_measurements",
    "check_restore_namespace",
    "decode",
    "format_time_span",
    "namespace_peer",
    "outside_mesh",
    "pod_in",
    "reject_restore",
    "workspace_dir",
]
