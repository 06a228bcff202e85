"""Manages an example system's external servers, which run outside Kubernetes. Does nothing if it has none."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from holdfast.base.errors import ExitCode, Refusal
from holdfast.programs import cache
from holdfast.programs.commands import CommandFailed
from holdfast_lab import EMBEDDED
from holdfast_lab.embedded.outside import ExternalServerManager, ExternalServerSpec
from holdfast_lab.embedded.platform import EmbeddedProvider
from holdfast_lab.provider import LabProvider
from holdfast_lab.secret_values import Values
from holdfast_lab.systems import ExampleSystem


@dataclass(frozen=True)
class SystemExternalServers:
    """The external servers that a system lists under `outside` in its delivery.yaml."""

    system: ExampleSystem
    platform: LabProvider

    @property
    def _servers(self) -> list[ExternalServerSpec]:
        entries = self.system.delivery.get("outside", {})
        return [ExternalServerSpec(name, self.system.folder / "outside", **entry) for name, entry in entries.items()]

    @property
    def _manager(self) -> ExternalServerManager | None:
        """The manager of the external servers, or None if the system has none or the platform cannot run them."""
        return self.platform.outside if self._servers and isinstance(self.platform, EmbeddedProvider) else None

    def digest(self) -> str:
        """Return a digest of the external servers' files and settings, or "" if the system has none."""
        if not self._servers:
            return ""
        return cache.digest([self.system.folder / "outside", str(self.system.delivery["outside"])])

    def prepare(self, is_new: Callable[[], bool]) -> None:
        """Check that the platform can run the external servers, and delete their data if the namespace is new.

        Call this before applying the manifests. A new namespace gets new passwords, which would not match the old data.
        """
        if self._servers and not self._manager:
            raise Refusal(
                f"{self.system.name} needs servers outside the cluster, which {self.platform.name} cannot run.",
                f"Use HOLDFAST_PLATFORM={EMBEDDED}.",
                ExitCode.PLATFORM_FAILED,
            )
        if self._servers and is_new():
            self.remove()

    def start(self, secrets: Callable[[], Values]) -> None:
        """Start the external servers that are not ready. Raises Refusal on failure."""
        if manager := self._manager:
            try:
                manager.start(self._servers, secrets())
            except CommandFailed as failed:
                raise Refusal(
                    f"The servers of {self.system.name} cannot be started: {failed.output.strip()}.",
                    f"Run `holdfast down {self.system.up_option}`, then the same command again.",
                    ExitCode.PLATFORM_FAILED,
                ) from failed

    def not_ready(self) -> list[str]:
        """Return a message for each external server that is not ready."""
        return manager.not_ready(self._servers) if (manager := self._manager) else []

    def stop(self) -> None:
        """Stop the external servers, keeping their data."""
        if manager := self._manager:
            manager.stop(self._servers)

    def remove(self) -> None:
        """Stop the external servers and delete their data."""
        if manager := self._manager:
            manager.remove(self._servers)
