"""Removes the shared objects when the last team uninstalls: the namespace `holdfast` and the cluster-wide roles."""

from __future__ import annotations

from holdfast.base.ownership import NO_PROOF, has_label
from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.clusters import fault_log
from holdfast.commands.rights import is_privileged_for_others
from holdfast.commands.uninstall import stuck_namespace
from holdfast.commands.uninstall.removal import Uninstaller
from holdfast.commands.uninstall.team_objects import ADMIN_VERB, RBAC_KINDS
from holdfast.commands.uninstall.teams import MANAGED_BY
from holdfast.faults import janitor
from holdfast.kube import ApiError, Cluster, Json, NotFound
from holdfast.kube.owned import delete_owned, is_foreign
from holdfast.migrations.cluster_objects import SHARED_ROLE_NAME, UNVERSIONED_AGENTS
from holdfast.observer import presence, probe_pods
from holdfast.observer.install import NAMESPACE, has_namespace
from holdfast.runner.rbac_manifest import is_privileged

_KINDS = ("daemonsets", "deployments", "jobs", "leases", "configmaps", "secrets", *RBAC_KINDS[:2], "serviceaccounts")
_UNLABELLED = {  # what may exist without a label
    *(key for objects in UNVERSIONED_AGENTS for key in objects),
    ("configmaps", fault_log.CONFIG_MAP),
    ("serviceaccounts", "janitor"),
}
_IN_EVERY_NAMESPACE = {  # by Kubernetes, Istio and OpenShift
    *(("serviceaccounts", name) for name in ("default", "builder", "deployer")),
    *(("configmaps", name) for name in ("kube-root-ca.crt", "istio-ca-root-cert", "istio-ca-crl")),
    ("configmaps", "openshift-service-ca.crt"),
    *(("rolebindings", f"system:{name}") for name in ("image-pullers", "image-builders", "deployers")),
}
# Objects with such an owner, like a scanner's report, are deleted with it. A foreign owner keeps the namespace anyway.
_OWNERS = {"Pod", "ReplicaSet", "Deployment", "DaemonSet", "Job", "ServiceAccount", "ConfigMap", "Role"}
_ROLES = (SHARED_ROLE_NAME, janitor.ROLE_NAME, "holdfast-uncordon")
_DELETION_TIMEOUT_S = 90.0
_MAX_NAMES = 3


def remove_shared(uninstaller: Uninstaller, *, namespace: bool) -> None:
    """Delete the objects that all teams share.

    If `namespace` is False, delete only those outside holdfast's namespace.
    """
    cluster = uninstaller.cluster
    if not uninstaller.dry_run:
        for line in probe_pods.remove_abandoned_namespaces(cluster, 0):
            uninstaller.echo(line)
    for kind in _KINDS if namespace else ():
        for body in uninstaller.find(kind, NAMESPACE):
            if _is_marked(uninstaller, kind, body["metadata"]) and not _is_run_registry(kind, body):
                uninstaller.delete(kind, body["metadata"]["name"])
    for kind in RBAC_KINDS:
        roles = [body for body in uninstaller.find(kind, None, MANAGED_BY) if _base_role_name(body) in _ROLES]
        uninstaller.delete_all(kind, roles, verb=ADMIN_VERB)
    if not namespace:
        return
    if is_foreign(cluster, "namespaces", NAMESPACE, None):
        uninstaller.report_kept(f"the namespace {NAMESPACE}", NO_PROOF)
        warn_if_privileged(uninstaller)
        return
    try:
        foreign = _find_foreign_objects(uninstaller)
    except ApiError as error:
        stuck_namespace.report_unlistable(uninstaller, error)
        return
    if foreign:
        more = f" and {len(foreign) - _MAX_NAMES} more" if foreign[_MAX_NAMES:] else ""
        names = ", ".join(foreign[:_MAX_NAMES])
        uninstaller.report_kept(
            f"the namespace {NAMESPACE}", f"it contains objects that holdfast did not create: {names}{more}"
        )
        warn_if_privileged(uninstaller)
    else:
        uninstaller.delete("namespaces", NAMESPACE, None)


def warn_if_privileged(uninstaller: Uninstaller) -> None:
    """Warn if holdfast's namespace still admits privileged pods although no remaining Role runs the node agent."""
    cluster = uninstaller.cluster
    if is_privileged(cluster.get("namespaces", NAMESPACE)) and not is_privileged_for_others(cluster, ()):
        command = f"kubectl label namespace {NAMESPACE} pod-security.kubernetes.io/enforce-"
        uninstaller.echo(
            f"The namespace still admits privileged pods. If only the node agent needed that, run: {command}"
        )


def finish(uninstaller: Uninstaller) -> None:
    """Delete the ConfigMap that lists runs and wait for all deletions, unless a new run has started."""
    cluster, deadline = uninstaller.cluster, Deadline(_DELETION_TIMEOUT_S)
    if has_namespace(cluster):
        if any(run.alive for run in presence.entries(cluster)):
            return
        if cluster.allowed("delete", "configmaps", NAMESPACE):
            delete_owned(cluster, "configmaps", presence.CONFIG_MAP, NAMESPACE)
    while _is_deletion_pending(cluster):
        if deadline.over:
            if not stuck_namespace.report_if_stuck(uninstaller):
                uninstaller.echo(f"Kubernetes is still deleting; follow it with: kubectl -n {NAMESPACE} get pods")
            return
        stuck_namespace.force_delete_stranded_pods(uninstaller)
        SYSTEM_CLOCK.sleep(0.5)


def _is_deletion_pending(cluster: Cluster) -> bool:
    """Return whether holdfast's namespace or pods are still being deleted. The pods of a new run do not count."""
    try:
        if "deletionTimestamp" in cluster.get("namespaces", NAMESPACE)["metadata"]:
            return True
    except NotFound:
        return False
    restarted = any(run.alive for run in presence.entries(cluster))
    return not restarted and bool(cluster.list("pods", NAMESPACE, MANAGED_BY))


def _find_foreign_objects(uninstaller: Uninstaller) -> list[str]:
    """Return `kind/name` of each object in holdfast's namespace that neither holdfast nor the cluster has created."""
    cluster = uninstaller.cluster
    foreign = []
    for kind in cluster.namespaced_kinds():
        plural = kind.rpartition("/")[2]
        for body in cluster.list(kind, NAMESPACE) if plural != "events" else ():
            name, owners = body["metadata"]["name"], body["metadata"].get("ownerReferences") or []
            owned = owners and all(owner["kind"] in _OWNERS for owner in owners)
            if not (owned or _is_ours(uninstaller, plural, body) or (plural, name) in _IN_EVERY_NAMESPACE):
                foreign.append(f"{plural}/{name}")
    return foreign


def _is_ours(uninstaller: Uninstaller, kind: str, body: Json) -> bool:
    """Return whether holdfast created an object, or one of its temporary probe namespaces owns it.

    Kubernetes deletes such an owned object together with that namespace.
    """
    owners = body["metadata"].get("ownerReferences") or []
    is_probe = any(owner["name"].startswith("holdfast-strangers-") for owner in owners)
    return is_probe or _is_marked(uninstaller, kind, body["metadata"])


def _is_marked(uninstaller: Uninstaller, kind: str, metadata: Json) -> bool:
    """Return whether an object that a listing has found is holdfast's.

    The field manager counts only together with a known name, because a team's steps use holdfast's client too.
    """
    if (kind, metadata["name"]) in _UNLABELLED:
        return uninstaller.is_ours(kind, metadata)
    return has_label(kind, metadata)


def _is_run_registry(kind: str, body: Json) -> bool:
    """Return whether this is the ConfigMap that lists the active runs, which is also the uninstall's lock."""
    return (kind, body["metadata"]["name"]) == ("configmaps", presence.CONFIG_MAP)


def _base_role_name(body: Json) -> str:
    """Return the name of a role or binding without the team's suffix, which follows the first dot."""
    return str(body["metadata"]["name"].partition(".")[0])
