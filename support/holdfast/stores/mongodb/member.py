"""What one member of a MongoDB reports about itself."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from holdfast.plugin.store import Pod

Json = Mapping[str, Any]


@dataclass(frozen=True, slots=True)
class MongoMember:
    """A pod's replies to `hello`, `replSetGetStatus` and `replSetGetConfig`; the last two may be empty."""

    pod: Pod
    hello: Json
    status: Json
    config: Json
    locked: bool = False  # by `fsyncLock`, as for a backup

    @property
    def host(self) -> str:
        """The member's "<host>:<port>" in the replica set, or an empty string if it is not in one."""
        return str(self.hello.get("me", ""))

    @property
    def is_primary(self) -> bool:
        """Whether the member is a writable primary or a standalone server."""
        return bool(self.hello.get("isWritablePrimary"))

    @property
    def last_optime(self) -> tuple[int, int, int]:
        """The optime of the member's latest write, as (term, seconds, increment)."""
        latest = self.hello.get("lastWrite", {}).get("opTime", {"t": 0, "ts": (0, 0)})
        return (latest["t"], *latest["ts"])

    @property
    def config_entry(self) -> Json:
        """The member's entry in the replica set configuration, or an empty mapping."""
        return next((entry for entry in self.config.get("members", ()) if entry["host"] == self.host), {})

    @property
    def replicates_without_delay(self) -> bool:
        """Whether the member should have every write promptly, unlike an arbiter or a delayed member."""
        return not (self.hello.get("arbiterOnly") or replication_delay_s(self.config_entry))

    @property
    def set_id(self) -> str:
        """The replica set's unique id. Sets that were initiated separately differ in it, even if they share a name."""
        return str(self.config.get("settings", {}).get("replicaSetId", ""))


def server_process_id(hello: Json) -> str:
    """Return the unique id of the server process from its `hello` reply. It changes with every restart."""
    return str(hello.get("topologyVersion", {}).get("processId", ""))


def replication_delay_s(entry: Json) -> int:
    """Return the replication delay, in seconds, in a member's entry of the replica set configuration."""
    return int(entry.get("secondaryDelaySecs") or entry.get("slaveDelay") or 0)
