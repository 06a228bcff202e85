"""Predicts for `holdfast profile check` how a fault would be injected. It asks the guards of a run, read-only."""

from __future__ import annotations

from holdfast.base.errors import Skipped
from holdfast.faults import means
from holdfast.faults.means import Means
from holdfast.faults.spec import FaultSpec
from holdfast.platforms.compose.faults.base import ContainerFault
from holdfast.platforms.compose.faults.builder import containers_of
from holdfast.platforms.compose.faults.disturbances import (
    CallsDisturbed,
    ContainersCutOff,
    ContainersDelayed,
    ContainersHung,
)
from holdfast.platforms.compose.faults.guards import ProjectGuards
from holdfast.platforms.compose.faults.lifecycle import ContainersCrashed, ContainersRestarted, ContainersStopped
from holdfast.platforms.compose.faults.proxy import ContainerProxyFault
from holdfast.platforms.compose.project import Project
from holdfast.profiles import Profile

_FAULTS: tuple[tuple[FaultSpec, type[ContainerFault]], ...] = (
    (ContainersCrashed.spec, ContainersCrashed),
    (ContainersRestarted.spec, ContainersRestarted),
    (ContainersStopped.spec, ContainersStopped),
    (ContainersHung.spec, ContainersHung),
    (ContainersCutOff.spec, ContainersCutOff),
    (ContainersDelayed.spec, ContainersDelayed),
    (CallsDisturbed.spec, CallsDisturbed),
)
_FOR_KUBERNETES = (means.FREEZE_PROCESS, means.FREEZE_MANAGER)  # a helper freezes a container as a whole


def predict(project: Project, profile: Profile, mechanism: Means, name: str, *, hits_all: bool) -> FaultSpec:
    """Return the record of the fault that a run would inject into one or all containers of the entry `name`.

    Raise Skipped or Refusal as that run would. The guard for data is `ContainerDataLocator`.
    """
    guards = ProjectGuards(project, profile)
    if mechanism is means.PROXY and profile.fault_proxy:
        guards.check_labels(project.containers(profile.fault_proxy.service))
        return ContainerProxyFault.spec
    offered = [(spec, fault) for spec, fault in _FAULTS if mechanism.includes(spec)]
    if not offered or mechanism in _FOR_KUBERNETES:
        raise Skipped("it is about Kubernetes: Docker Compose has no such fault")
    spec, fault = offered[0]
    containers = containers_of(project, profile, name)
    hit = containers if hits_all else containers[:1]
    guards.check_labels(hit)
    guards.check_survivors([container.name for container in hit])
    for container in hit:
        if reason := fault.why_unfit(project, container):
            raise Skipped(reason)
    return spec
