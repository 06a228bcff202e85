"""Recognises operators and the workloads that they run beside a store, which must not be drafted as websites.

A website's scenarios kill its pods and roll broken images out to it. A failover manager must be spared that.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from holdfast.discovery.hints import hint, pattern
from holdfast.discovery.kinds import KINDS
from holdfast.discovery.workload import DeclaredWorkload, DiscoveredComponent, program_of
from holdfast.kube.routes import published_addresses

_OPERATOR_NAME = re.compile(r"(^|[- ])(operator|controller-manager)( |$)")
_ADD_BY_HAND = "if customers use it, add it to the profile yourself"


def auxiliary_workloads(
    programs: Sequence[DeclaredWorkload], stores: Sequence[DiscoveredComponent]
) -> dict[DeclaredWorkload, DiscoveredComponent]:
    """Return the workloads that are operators, exporters or helpers of a store, each with its description."""
    store_owners: dict[str, list[DeclaredWorkload]] = {}
    for store in stores:
        for workload in store.covers:
            store_owners.setdefault(_owner_or_self(workload), []).append(workload)
    exposed = _exposed_workloads(programs)
    # An application's operator may own its database, too. In that case another of its workloads has a route.
    application_owners = {_owner_or_self(program) for program in exposed}

    auxiliary: dict[DeclaredWorkload, DiscoveredComponent] = {}
    for program in programs:
        owner = _owner_or_self(program)
        siblings = store_owners.get(owner, [])
        if _has_store_operator(program, siblings) or (siblings and owner not in application_owners):
            role = f"an auxiliary workload of the {owner.replace('/', ' ')}"
        elif pattern("any.store_tools").fullmatch(_image_name(program)):
            role = "a tool that manages a store"
        elif program not in exposed and _is_operator(program):
            role = "an operator"
        elif program not in exposed and _image_name(program).endswith(("-exporter", "_exporter")) and program.services:
            role = "a metrics exporter"
        else:
            continue
        auxiliary[program] = DiscoveredComponent(
            "", program.name, f"{role}, so not tested; {_ADD_BY_HAND}", {}, covers=[program]
        )
    return auxiliary


def _owner_or_self(workload: DeclaredWorkload) -> str:
    """Return `<Kind>/<name>` of the workload's owner, or of the workload itself if it has none.

    A custom resource that owns pods directly is its own owner.
    """
    return workload.owner or f"{workload.kind}/{workload.name}"


def _exposed_workloads(programs: Sequence[DeclaredWorkload]) -> set[DeclaredWorkload]:
    """Return the workloads that are exposed by an Ingress, another route or a load balancer."""
    routed = {route.service for route in programs[0].around.routes} if programs else set()
    exposed = set()
    for program in programs:
        services = program.active_services
        if any(service["metadata"]["name"] in routed or published_addresses(service) for service in services):
            exposed.add(program)
    return exposed


def _has_store_operator(program: DeclaredWorkload, siblings: Sequence[DeclaredWorkload]) -> bool:
    """Return whether a store's operator owns the workload.

    That is assumed if the owner's kind or API group mentions a known store, or the image of a store in `siblings`.
    """
    owner = (program.body["metadata"].get("ownerReferences") or [{"kind": program.kind}])[0]
    owner_type = f"{owner['kind']} {owner.get('apiVersion', '')}".lower()
    store_names = [*KINDS, *hint("any.store_operators"), *map(_image_name, siblings)]
    return any(name and name in owner_type for name in store_names)


def _is_operator(program: DeclaredWorkload) -> bool:
    """Return whether a workload is named like an operator and has its own ServiceAccount."""
    names = f"{program.name} {_image_name(program)} {program.labels.get('control-plane', '')}"
    has_api_access = program.template.get("serviceAccountName", "default") != "default"
    return has_api_access and bool(_OPERATOR_NAME.search(names))


def _image_name(workload: DeclaredWorkload) -> str:
    """Return the image name of the workload's first container, without registry and tag."""
    return program_of(workload.containers[0]).partition(" ")[0]
