"""Deletes objects, and says what went, what stays, and what an administrator has to delete."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field

from holdfast.base.errors import ExitCode
from holdfast.base.ownership import MANAGED_SELECTOR, NO_PROOF, owns_object
from holdfast.kube import Cluster, Json
from holdfast.kube.errors import Forbidden, NotFound
from holdfast.kube.owned import is_foreign, read_metadata, title
from holdfast.observer.install import NAMESPACE, OLD_JANITOR

Key = tuple[str, str, str | None]  # kind, name, namespace


@dataclass(slots=True)
class Removal:
    """One uninstall. With `dry_run` it changes nothing, and says the same."""

    cluster: Cluster
    say: Callable[[str], object]
    dry_run: bool
    done: int = 0
    code: ExitCode = ExitCode.OK
    commands: list[str] = field(default_factory=list)  # for an administrator
    _handled: set[Key] = field(default_factory=set)

    def find(self, kind: str, namespace: str | None, labels: str = "") -> list[Json]:
        """None if the account may not look."""
        try:
            return self.cluster.list(kind, namespace, labels)
        except Forbidden:
            return []

    def may_exist(self, kind: str, name: str, namespace: str | None = NAMESPACE) -> bool:
        """Also if the account may not look."""
        try:
            return "deletionTimestamp" not in self.cluster.get(kind, name, namespace)["metadata"]
        except NotFound:
            return False
        except Forbidden:
            return True

    def pass_over(self, kind: str, name: str, namespace: str | None = NAMESPACE) -> None:
        """It was dealt with, although a dry run still finds it."""
        self._handled.add((kind, name, namespace))

    def is_ours(self, kind: str, metadata: Json) -> bool:
        """Return whether an object is holdfast's.

        Earlier releases left the janitor's ServiceAccount without any field, so its namespace has to carry the mark.
        """
        if owns_object(kind, metadata):
            return True
        is_bare_janitor = (kind, metadata["name"]) == ("serviceaccounts", OLD_JANITOR) and not metadata.get("labels")
        return is_bare_janitor and not is_foreign(self.cluster, "namespaces", NAMESPACE, None)

    def delete(self, kind: str, name: str, namespace: str | None = NAMESPACE, *, verb: str = "delete") -> bool:
        """Delete an object if it is holdfast's. Return False if that is left to an administrator.

        That is so unless the account can read the object's mark, and has `verb` on it.
        """
        if (kind, name, namespace) in self._handled:
            return True
        command = f"-n {namespace} delete {kind}" if namespace else f"delete {kind}"
        try:
            metadata = read_metadata(self.cluster, kind, name, namespace)
        except Forbidden:
            self.pass_over(kind, name, namespace)
            self.leave_to_administrator(f"{command} -l {MANAGED_SELECTOR} --field-selector metadata.name={name}")
            return False
        if metadata is None or "deletionTimestamp" in metadata:
            return True
        self.pass_over(kind, name, namespace)
        if not self.is_ours(kind, metadata):
            self.stays(title(kind, name, namespace), NO_PROOF)
            return True
        if not self.cluster.allowed(verb, kind, namespace, name=name):
            self.leave_to_administrator(f"{command} {name}")
            return False
        if not self.dry_run:
            self.cluster.delete(kind, name, namespace)
        self.removed(title(kind, name, namespace))
        return True

    def delete_all(self, kind: str, bodies: list[Json], *, verb: str = "delete") -> None:
        for body in bodies:
            self.delete(kind, body["metadata"]["name"], body["metadata"].get("namespace"), verb=verb)

    def removed(self, what: str) -> None:
        self.done += 1
        self.say(f"{'would remove' if self.dry_run else 'removed'}: {what}")

    def stays(self, what: str, why: str, code: ExitCode = ExitCode.OK) -> None:
        """`code`: how the command ends, if this should have gone."""
        self.code = self.code or code
        self.say(f"stays: {what}, because {why}")

    def leave_to_administrator(self, words: str) -> None:
        self.code = self.code or ExitCode.MISSING_RIGHT
        self.commands.append(f"kubectl {words} --ignore-not-found")
