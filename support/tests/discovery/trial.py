"""What a user does first: `discover`, then `profile check` of what it wrote."""

from __future__ import annotations

from collections.abc import Iterable
from functools import cached_property
from pathlib import Path

from holdfast.clusters.existing import ExistingProvider
from holdfast.commands.profile_check.check import ProfileCheckResult, check
from holdfast.discovery.discover import discover
from holdfast.profiles import load_profile
from holdfast.runner.tags import promise_ids
from support.tests.discovery.arrangements import NS, Json
from support.tests.discovery.controllers import installed


class DiscoveryRun:
    """Installs manifests on a fake API server, runs discovery, and loads the generated profile."""

    def __init__(self, documents: Iterable[Json], folder: Path) -> None:
        self.api = installed(documents)
        self.discovery = discover(self.api.cluster(), NS, "test")
        self.output = "\n".join(self.discovery.lines())
        self.risks = [risk for component in self.discovery.components for risk in component.risks]
        self._file = folder / "found.yaml"
        self._file.write_text(self.discovery.profile(), encoding="utf-8")
        self.profile = load_profile(str(self._file))

    @cached_property
    def checked(self) -> ProfileCheckResult:
        """The result of `profile check` for the generated profile."""
        return check(self.api.cluster(), ExistingProvider([], ""), str(self._file), self.profile)

    @property
    def would_run(self) -> list[str]:
        """The promise ids of the scenarios that would run."""
        return [promise for _, tags in self.checked.runnable for promise in promise_ids(tags)]
