"""A fault: FLUSHALL on one Redis server."""

from __future__ import annotations

import secrets
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from holdfast import Cluster
from holdfast.plugin.faults import BaseFault, FaultFailed, FaultSpec, NothingToRevert, effects


@dataclass(slots=True)
class CacheFlushed(BaseFault, NothingToRevert):
    """A fault that empties a Redis server, as if it had restarted without its data."""

    spec = FaultSpec(
        kind="cache-emptied",
        mechanism="store command (FLUSHALL)",
        effects=effects.CRASHES_CONTAINER,
        permissions=(),
    )

    namespace: str
    pod: str
    run_commands: Callable[..., Sequence[object]]  # runs Redis commands, and returns their replies
    why: str = field(default="the application fills the cache again", init=False)
    _marker_key: str = field(default_factory=lambda: f"hf:{secrets.token_hex(6)}", init=False)  # a unique key

    @property
    def target(self) -> str:
        return f"everything in {self.namespace}/{self.pod}"

    def precheck(self, cluster: Cluster) -> str:
        del cluster
        return f"{self.run_commands(['DBSIZE'])[0]} keys in its first database"

    def inject(self, cluster: Cluster) -> None:
        del cluster
        self.run_commands(
            ["SET", self._marker_key, "1", "EX", "60"], ["FLUSHALL"]
        )  # the marker expires even if the flush fails

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """Check that the marker key is gone. The application may already have written its own keys again."""
        del cluster, within
        if self.run_commands(["EXISTS", self._marker_key])[0]:
            raise FaultFailed(f"the cache {self.pod} was not emptied: it still has holdfast's marker key")
        return f"{self.pod} has been emptied"
