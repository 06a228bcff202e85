"""Endpoints for clients that list several hosts and connect with `target_session_attrs=read-write`."""

from __future__ import annotations

from holdfast.plugin.discovery import DeclaredWorkload
from holdfast.plugin.store import (
    AccessDenied,
    BaseStore,
    EndpointsSection,
    Explanation,
    ServiceBackends,
    SqlClient,
    attach_caveat,
)

DRAFT_COMMENT = "no Service follows the primary; check that clients list these, with target_session_attrs=read-write"
_HEADLESS_LABEL = "service.kubernetes.io/headless"  # Kubernetes sets it on the Endpoints of a headless Service


def draft(members: DeclaredWorkload) -> str:
    """Return the DNS names of all members as a host list, or "" if a member has no stable name."""
    hosts = []
    for workload in members.parts:
        spec = workload.body["spec"]
        service = spec.get("serviceName", "")
        if not is_headless(members, service):
            return ""
        first_ordinal = spec.get("ordinals", {}).get("start", 0)
        size = workload.size - sum(other.size for other in workload.others)
        for ordinal in range(first_ordinal, first_ordinal + size):
            hosts.append(f"{workload.name}-{ordinal}.{service}")
    return ",".join(hosts)


def is_headless(members: DeclaredWorkload, service_name: str) -> bool:
    """Return whether the namespace of the members has a headless Service of this name."""
    service = members.around.index("services").by_name.get(service_name)
    return service is not None and service["spec"].get("clusterIP") == "None"


def require_write_endpoint(database: BaseStore, service: str, backends: ServiceBackends) -> None:
    """Raise AccessDenied if the profile sends writes to a headless Service that only gives the members their names.

    That is a gap in the profile and no defect of the installation, so the result is inconclusive.
    """
    labels = backends.endpoints["metadata"].get("labels") or {}
    if backends.proxied or len(backends.addresses) < 2 or _HEADLESS_LABEL not in labels:
        return
    draft = database.discovered()
    for endpoint in draft.write_endpoints if draft else ():
        if "," in endpoint:
            raise AccessDenied(
                Explanation(
                    f'The profile does not say how clients find the primary of "{database.name}".',
                    observations=[
                        f"the headless Service {service} lists every member, and no Service follows the primary"
                    ],
                    remedies=[
                        "If clients list the hosts with target_session_attrs=read-write, "
                        f"add `writes_to: {endpoint}` to the profile."
                    ],
                ),
                certain=True,
            )


def report_assumed_timeout(entry: EndpointsSection) -> None:
    """Note in the report which `connect_timeout` the writers use for a host list: the application's is not known."""
    if any(endpoint.is_host_list for endpoint in entry.write_endpoints):
        attach_caveat(
            f"holdfast wrote through the host list with connect_timeout={SqlClient.HOST_TIMEOUT_S:g}. "
            "Set one in your applications too: without it, libpq keeps waiting for a host that hangs."
        )
