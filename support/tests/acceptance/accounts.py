"""Service accounts with the permissions that `holdfast rights` prints, and their entries in the audit log."""

from __future__ import annotations

import json
import secrets
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml
from hamcrest import equal_to, not_
from hamcrest.core.matcher import Matcher

from holdfast.base.paths import state_dir
from holdfast.base.waiting import eventually
from holdfast.kube import ApiError, Cluster
from holdfast.observer.install import NAMESPACE
from holdfast.runner.rbac_manifest import TESTED_NAMESPACE_LABEL
from holdfast_lab import kubectl
from holdfast_lab.embedded.layout import EmbeddedNode
from holdfast_lab.embedded.platform import EmbeddedProvider
from holdfast_lab.folders import Folders

Json = dict[str, Any]
_AUDIT_TIMEOUT_S = 5.0  # an audit event is written when the response is sent
_RBAC_TIMEOUT_S = 10.0  # for a changed role to take effect, which is usually immediate
_READING = ("get", "list", "watch")


def administrator() -> Cluster:
    """Connect to the embedded cluster as its administrator."""
    return Cluster.connect(state_dir() / "kubeconfig", None)


def kubeconfig_of(account: str, folder: Path) -> Path:
    """Return a kubeconfig for the service account "<namespace>:<name>". Its token is valid for an hour."""
    namespace, _, name = account.partition(":")
    token = kubectl.run(EmbeddedProvider(), ["-n", namespace, "create", "token", name]).strip()
    config = yaml.safe_load((state_dir() / "kubeconfig").read_text())
    config["users"][0]["user"] = {"token": token}
    path = folder / f"kubeconfig-{name}"
    path.write_text(yaml.safe_dump(config))
    path.chmod(0o600)
    return path


def grant(manifest: str) -> None:
    """Apply a manifest, replacing the rules of any roles that already exist."""
    kubectl.run(EmbeddedProvider(), ["apply", "--server-side", "--force-conflicts", "-f", "-"], stdin=manifest)


def withdraw(manifest: str) -> None:
    """Delete a manifest's objects, except namespaces, which may hold other objects."""
    bodies = [body for body in yaml.safe_load_all(manifest) if body["kind"] != "Namespace"]
    arguments = ["delete", "--ignore-not-found", "--wait=false", "-f", "-"]
    kubectl.run(EmbeddedProvider(), arguments, stdin=yaml.safe_dump_all(bodies))


@contextmanager
def without_permission(
    account: Cluster, verb: str, kind: str, namespace: str | None, subresource: str = ""
) -> Iterator[None]:
    """Revoke one RBAC permission of the account for the duration of the block."""
    cluster, resource = administrator(), f"{kind}/{subresource}" if subresource else kind
    role_kind = "roles" if namespace else "clusterroles"
    before = {
        role["metadata"]["name"]: role["rules"] for role in cluster.list(role_kind, namespace, TESTED_NAMESPACE_LABEL)
    }
    for name, rules in before.items():
        after = []
        for rule in rules:
            if resource not in rule["resources"]:
                after.append(rule)
                continue
            if other_resources := [other for other in rule["resources"] if other != resource]:
                after.append({**rule, "resources": other_resources})
            if other_verbs := [other for other in rule["verbs"] if other != verb]:
                after.append({**rule, "resources": [resource], "verbs": other_verbs})
        cluster.patch(role_kind, name, {"rules": after}, namespace)
    try:
        _wait_for_permission(account, verb, kind, namespace, subresource, allowed=False)
        yield
    finally:
        for name, rules in before.items():
            cluster.patch(role_kind, name, {"rules": rules}, namespace)
        _wait_for_permission(account, verb, kind, namespace, subresource, allowed=True)


def _wait_for_permission(
    account: Cluster, verb: str, kind: str, namespace: str | None, subresource: str, *, allowed: bool
) -> None:
    eventually(
        lambda _: account.allowed(verb, kind, namespace, subresource),
        equal_to(allowed),
        _RBAC_TIMEOUT_S,
        "The role must count",
    )


@dataclass(frozen=True)
class Audit:
    """One account's entries in the API server's audit log."""

    account: Cluster
    user: str  # the user name as it appears in the audit log

    def changes_during(self, action: Callable[[], object]) -> list[str]:
        """Return the verb and URI of each write request that the account sent while `action` ran.

        Requests on one connection are logged in order, so a final read marks the end.
        """
        begin = self._mark()
        action()
        end = self._mark()
        events = self._lines()
        ids = [event["auditID"] for event in events]
        during = events[ids.index(begin) : ids.index(end)]
        return [f"{event['verb']} {event['requestURI']}" for event in during if _is_change(event)]

    def _mark(self) -> str:
        """Send a unique read request and return its audit ID."""
        name = f"mark-{secrets.token_hex(8)}"
        with suppress(ApiError):
            self.account.get("pods", name, NAMESPACE)

        def ids(_: object) -> str:
            return next(
                (str(event["auditID"]) for event in self._lines() if event["requestURI"].endswith(f"/{name}")), ""
            )

        given: Matcher[str] = not_(equal_to(""))
        return eventually(ids, given, _AUDIT_TIMEOUT_S, "The audit log must have the line")

    def _lines(self) -> list[Json]:
        """Return the account's audit events, oldest first. Ignore a last line that is still being written."""
        audit_log = (
            EmbeddedNode(1).folder(Folders.for_current_user()) / "log" / "kubernetes" / "audit.log"
        )  # see node/audit.yaml
        rotated = "".join(file.read_text(encoding="utf-8") for file in sorted(audit_log.parent.glob("audit-*.log")))
        complete_lines, _, _ = (rotated + audit_log.read_text(encoding="utf-8")).rpartition("\n")
        events = (json.loads(line) for line in complete_lines.splitlines() if self.user in line)
        return [event for event in events if event["user"]["username"] == self.user]


def _is_change(line: Json) -> bool:
    """Return whether a request may change something. Access reviews cannot; exec and proxy can, with any verb."""
    target = line.get("objectRef", {})
    if target.get("apiGroup") == "authorization.k8s.io":
        return False
    return line["verb"] not in _READING or target.get("subresource") in ("exec", "proxy")
