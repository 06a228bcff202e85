"""The fault proxy's faults on Compose. The proxy ends each by its own clock, too."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from holdfast.faults.calls import ProxyFault
from holdfast.kube.execution import ExecResult
from holdfast.platforms.compose.faults.base import require_running


@dataclass(slots=True)
class ContainerProxyFault(ProxyFault):
    """Sets a fault plan in the proxy's container. Its methods get an `Owner`, as those of a `ContainerFault` do."""

    def precheck(self, owner: Any) -> str:
        self._uid = require_running(owner.project, self.proxy.pod).id
        return "forwarded normally"

    def _execute(self, owner: Any, command: Sequence[str]) -> ExecResult:
        result = owner.project.docker.run("exec", self._uid, *command, check=False)
        return ExecResult(result.stdout, result.stderr, result.returncode)
