"""Deletes objects, and reports what was removed, what stays, and what an administrator has to delete."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field

from holdfast.base.errors import ExitCode
from holdfast.base.ownership import MANAGED_SELECTOR, NO_PROOF, owns_object
from holdfast.kube import Cluster, Json
from holdfast.kube.errors import Forbidden, NotFound
from holdfast.kube.owned import is_foreign, read_metadata, title
from holdfast.migrations.cluster_objects import is_unmarked_janitor_account
from holdfast.observer.install import NAMESPACE

Key = tuple[str, str, str | None]  # kind, name, namespace


@dataclass(slots=True)
class Uninstaller:
    """Performs and reports the deletions of one uninstall. With `dry_run`, it only reports them."""

    cluster: Cluster
    echo: Callable[[str], object]
    dry_run: bool
    removed_count: int = 0
    code: ExitCode = ExitCode.OK
    admin_commands: list[str] = field(default_factory=list)  # for an administrator
    _handled: set[Key] = field(default_factory=set)

    def find(self, kind: str, namespace: str | None, labels: str = "") -> list[Json]:
        """List objects of a kind. Return an empty list if the account may not list them."""
        try:
            return self.cluster.list(kind, namespace, labels)
        except Forbidden:
            return []

    def may_exist(self, kind: str, name: str, namespace: str | None = NAMESPACE) -> bool:
        """Return True if the object exists and is not being deleted, or if the account may not read it."""
        try:
            return "deletionTimestamp" not in self.cluster.get(kind, name, namespace)["metadata"]
        except NotFound:
            return False
        except Forbidden:
            return True

    def mark_handled(self, kind: str, name: str, namespace: str | None = NAMESPACE) -> None:
        """Mark an object as handled, so that it is not reported again when a dry run still finds it."""
        self._handled.add((kind, name, namespace))

    def is_ours(self, kind: str, metadata: Json) -> bool:
        """Return whether an object is holdfast's.

        If the janitor's ServiceAccount has no mark, its namespace has to carry one.
        """
        if owns_object(kind, metadata):
            return True
        return is_unmarked_janitor_account(kind, metadata) and not is_foreign(
            self.cluster, "namespaces", NAMESPACE, None
        )

    def delete(self, kind: str, name: str, namespace: str | None = NAMESPACE, *, verb: str = "delete") -> bool:
        """Delete an object if holdfast created it. Return False if an administrator has to do that instead.

        That is the case if the account cannot read the object, or lacks the RBAC verb `verb` for it.
        """
        if (kind, name, namespace) in self._handled:
            return True
        command = f"-n {namespace} delete {kind}" if namespace else f"delete {kind}"
        try:
            metadata = read_metadata(self.cluster, kind, name, namespace)
        except Forbidden:
            self.mark_handled(kind, name, namespace)
            self.leave_to_administrator(f"{command} -l {MANAGED_SELECTOR} --field-selector metadata.name={name}")
            return False
        if metadata is None or "deletionTimestamp" in metadata:
            return True
        self.mark_handled(kind, name, namespace)
        if not self.is_ours(kind, metadata):
            self.report_kept(title(kind, name, namespace), NO_PROOF)
            return True
        if not self.cluster.allowed(verb, kind, namespace, name=name):
            self.leave_to_administrator(f"{command} {name}")
            return False
        if not self.dry_run:
            self.cluster.delete(kind, name, namespace)
        self.report_removed(title(kind, name, namespace))
        return True

    def delete_all(self, kind: str, bodies: list[Json], *, verb: str = "delete") -> None:
        for body in bodies:
            self.delete(kind, body["metadata"]["name"], body["metadata"].get("namespace"), verb=verb)

    def report_removed(self, description: str) -> None:
        """Count and print something that was removed, or that would be in a dry run."""
        self.removed_count += 1
        self.echo(f"{'would remove' if self.dry_run else 'removed'}: {description}")

    def report_kept(self, description: str, reason: str, code: ExitCode = ExitCode.OK) -> None:
        """Print that something is kept, and why. The first non-zero `code` becomes the command's exit code."""
        self.code = self.code or code
        self.echo(f"stays: {description}, because {reason}")

    def leave_to_administrator(self, kubectl_arguments: str) -> None:
        """Record a kubectl command that an administrator must run, and make the uninstall exit with an error."""
        self.code = self.code or ExitCode.MISSING_RIGHT
        self.admin_commands.append(f"kubectl {kubectl_arguments} --ignore-not-found")
