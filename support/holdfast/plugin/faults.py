"""What a step, a store or a system needs to describe its faults, and to bring kinds of its own.

A `Hit` is the record of a fault: by what `means`, `Whom`, and for how long. A `Victim` has the words for sentences.
A `Fault` injects, proves and reverts one; `holdfast.inject` runs it behind the guards.
`workload.lost(pod, PodLoss.CRASH)` builds one of the three faults that take a pod down.

A kind of `Fault` of your own needs a `Means("how it is done", ("its-kind",))`. A word of a `Victim` is described by
`strike(function).hitting(Hit(...))`, and `holdfast profile check` lists it.
"""

from holdfast.faults import means
from holdfast.faults.base import Fault, NothingToRevert
from holdfast.faults.means import Means
from holdfast.faults.proof import FaultFailed
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError, NotFound
from holdfast.kube.rbac import Permission
from holdfast.scenario.injection.hits import Hit, Whom, store
from holdfast.scenario.injection.victim import Victim, remember, run, strike
from holdfast.scenario.platform.workloads import PodLoss

__all__ = [
    "ApiError",
    "Cluster",
    "Fault",
    "FaultFailed",
    "Hit",
    "Means",
    "NotFound",
    "NothingToRevert",
    "Permission",
    "PodLoss",
    "Victim",
    "Whom",
    "means",
    "remember",
    "run",
    "store",
    "strike",
]
