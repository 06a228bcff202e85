"""A fault: FLUSHALL on one Redis server."""

from __future__ import annotations

import secrets
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field

from holdfast import Cluster
from holdfast.plugin.faults import FaultFailed, NothingToRevert, Permission


@dataclass(slots=True)
class CacheFlushed(NothingToRevert):
    """A Redis forgets everything at once, as if it had come back without its data."""

    namespace: str
    pod: str
    tell: Callable[..., Sequence[object]]  # commands -> their answers
    kind: str = field(default="cache-emptied", init=False)
    why: str = field(default="whoever has filled the cache fills it again", init=False)
    _mark: str = field(default_factory=lambda: f"hf:{secrets.token_hex(6)}", init=False)  # a unique key

    @property
    def target(self) -> str:
        return f"everything in {self.namespace}/{self.pod}"

    def rights(self) -> Sequence[Permission]:
        return []

    def precheck(self, cluster: Cluster) -> str:
        del cluster
        return f"{self.tell(['DBSIZE'])[0]} keys in its first database"

    def inject(self, cluster: Cluster) -> None:
        del cluster
        self.tell(["SET", self._mark, "1", "EX", "60"], ["FLUSHALL"])  # seconds: it goes also where nothing else does

    def verify_injected(self, cluster: Cluster, within: float) -> str:
        """That is gone; everything else may be back already."""
        del cluster, within
        if self.tell(["EXISTS", self._mark])[0]:
            raise FaultFailed(f"{self.pod} has not forgotten what it had")
        return f"{self.pod} has forgotten what it had"
