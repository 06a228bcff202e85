"""The API for declaring the faults of a step, store or system, and for adding new kinds of fault.

A `Hit` declares a fault: its mechanism (`means`), which pods it affects (`Whom`), and its duration.
A `Victim` is a target that steps can name, with the phrases for what can happen to it.
A `Fault` injects itself, proves its effect and reverts itself. `holdfast.inject` runs it after the safety guards.
`workload.lost(pod, PodLoss.CRASH)` builds one of the three faults that take a pod down.

A new kind of fault subclasses `BaseFault`, and declares its `effects` in a `FaultSpec`. Define each phrase of a
`Victim` with `incident_action(function).hitting(Hit(Means.of(MyFault.spec), ...))`, so that `holdfast profile check`
can list it.
"""

from holdfast.faults import effects, means
from holdfast.faults.base import Fault, NothingToRevert
from holdfast.faults.crashes import PodsKilled
from holdfast.faults.intents import ByItself
from holdfast.faults.means import Means
from holdfast.faults.processes import ContainerRef, ExecFault, ProcessesFrozen, container_state, why_cannot_freeze
from holdfast.faults.proof import FaultFailed, wait_for_evidence
from holdfast.faults.scripts import Processes
from holdfast.faults.spec import EXEC_IN_PODS, BaseFault, FaultSpec
from holdfast.kube.client import Cluster
from holdfast.kube.errors import ApiError, NotFound
from holdfast.kube.rbac import Permission
from holdfast.scenario.fault_control import ScenarioFaults
from holdfast.scenario.injection.hits import Hit, Whom, store
from holdfast.scenario.injection.victim import Victim, incident_action, run, stored_action
from holdfast.scenario.platform.workloads import PodLoss
from holdfast.stores.common.api_outage import cut_off_from_api
from holdfast.stores.common.application_partition import cut_off_application
from holdfast.stores.common.failover import prepare_failover
from holdfast.stores.common.health_checks import reject_data_loss_risk

__all__ = [
    "EXEC_IN_PODS",
    "ApiError",
    "BaseFault",
    "ByItself",
    "Cluster",
    "ContainerRef",
    "ExecFault",
    "Fault",
    "FaultFailed",
    "FaultSpec",
    "Hit",
    "Means",
    "NotFound",
    "NothingToRevert",
    "Permission",
    "PodLoss",
    "PodsKilled",
    "Processes",
    "ProcessesFrozen",
    "ScenarioFaults",
    "Victim",
    "Whom",
    "container_state",
    "cut_off_application",
    "cut_off_from_api",
    "effects",
    "incident_action",
    "means",
    "prepare_failover",
    "reject_data_loss_risk",
    "run",
    "store",
    "stored_action",
    "wait_for_evidence",
    "why_cannot_freeze",
]
