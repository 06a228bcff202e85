"""What one member of a MongoDB reports about itself."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from holdfast.plugin.store import Pod

Json = Mapping[str, Any]


@dataclass(frozen=True, slots=True)
class Member:
    """A pod's replies to `hello`, `replSetGetStatus` and `replSetGetConfig`; the last two may be empty."""

    pod: Pod
    hello: Json
    status: Json
    config: Json
    locked: bool = False  # by `fsyncLock`, as for a backup

    @property
    def host(self) -> str:
        """Its name and port in the replica set; empty when it is in none."""
        return str(self.hello.get("me", ""))

    @property
    def leads(self) -> bool:
        """Also true of a server without a replica set."""
        return bool(self.hello.get("isWritablePrimary"))

    @property
    def applied(self) -> tuple[int, int, int]:
        """Term, second and number of its latest write."""
        latest = self.hello.get("lastWrite", {}).get("opTime", {"t": 0, "ts": (0, 0)})
        return (latest["t"], *latest["ts"])

    @property
    def own(self) -> Json:
        """Its entry in the configuration."""
        return next((one for one in self.config.get("members", ()) if one["host"] == self.host), {})

    @property
    def keeps_up(self) -> bool:
        """Whether it is meant to have every write at once."""
        return not (self.hello.get("arbiterOnly") or delay_of(self.own))

    @property
    def set_id(self) -> str:
        """Two sets that were founded apart differ in this, even under one name."""
        return str(self.config.get("settings", {}).get("replicaSetId", ""))


def process_of(hello: Json) -> str:
    """What tells a server's process from every other, also from its own successor."""
    return str(hello.get("topologyVersion", {}).get("processId", ""))


def delay_of(entry: Json) -> int:
    """The seconds by which a member of the configuration stays behind on purpose."""
    return int(entry.get("secondaryDelaySecs") or entry.get("slaveDelay") or 0)
