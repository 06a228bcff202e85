"""The database records of servers and workloads. Writes use optimistic locking on the revision that was read."""

import hashlib
import json
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any, Literal, Self

from pydantic import Field, IPvAnyAddress
from ref_common import log
from ref_common.errors import ServiceError

from persys_cloud.orders import CamelCaseModel, Id, Order
from persys_cloud.store import ABSENT, Entry, Store

NODES, WORKLOADS, TOMBSTONES, PLACEMENT = "/nodes/", "/workloads/", "/tombstones/", "/prow/placement"
ACTIVE, INACTIVE = "active", "Inactive"
ENDED = ("Completed", "Failed", "Stopped")  # final, unless a customer requests a change
Conditions = Mapping[str, int]  # key -> the revision that it must have


def now() -> datetime:
    """Return the current time in UTC."""
    return datetime.now(UTC)


def age(moment: datetime) -> float:
    """Return the seconds that have passed since `moment`."""
    return (now() - moment).total_seconds()


class Record(CamelCaseModel):
    """An object in the database, with the etcd revision at which it was last changed."""

    revision: int = Field(default=ABSENT, exclude=True)

    @classmethod
    def from_entry(cls, entry: Entry) -> Self:
        """Parse a record from an etcd entry, and keep the entry's revision."""
        return cls.model_validate_json(entry.value).model_copy(update={"revision": entry.revision})

    @property
    def key(self) -> str:
        """The record's etcd key."""
        raise NotImplementedError


class Heartbeat(CamelCaseModel):
    """The message with which an agent periodically reports that it is alive."""

    node_id: Id
    timestamp: datetime


class Registration(Heartbeat):
    """The message with which an agent registers its server. The capacity is in CPU cores and megabytes."""

    ip_address: IPvAnyAddress
    agent_port: int = Field(gt=0, lt=2**16)
    hostname: str = Field(min_length=1)
    total_cpu: float = Field(gt=0, allow_inf_nan=False)
    total_memory: int = Field(gt=0)
    labels: dict[str, str] = Field(default_factory=dict)


class Node(Record):
    """A server's record. `last_timestamp` is the time of its last message, in milliseconds on the server's clock."""

    node_id: str
    ip_address: str = ""
    agent_port: int = 0
    hostname: str = ""
    total_cpu: float = 0
    total_memory: int = 0
    labels: dict[str, str] = Field(default_factory=dict)
    status: str = ACTIVE
    inactive_since: datetime | None = None
    last_heartbeat: datetime = Field(default_factory=now)
    last_timestamp: int = 0

    @property
    def key(self) -> str:
        """The etcd key of the server's record."""
        return NODES + self.node_id


class Workload(Order, Record):
    """A workload's record: the order, with its placement, status and repair history."""

    node_id: str = ""
    previous_node: str = ""
    status: str = "Scheduled"
    status_reason: str = "the order was accepted"
    status_updated_at: datetime = Field(default_factory=now)
    desired_state: Literal["Running", "Stopped", "Deleted"] = "Running"
    created_at: datetime = Field(default_factory=now)
    handed_at: datetime = Field(default_factory=now)  # when the last command was sent to its agent
    lost_at: datetime | None = None  # when the failure that is still unrepaired was noticed
    has_run: bool = False
    exit_code: int | None = None
    logs: str = ""  # the end of its output, once it has ended
    spec_hash: str = ""
    request_id: str = ""
    client: str = ""
    repair_count: int = 0
    retry_count: int = 0  # repairs since it last ran for a while
    next_retry_at: datetime | None = None
    last_action: str = ""
    last_action_success: bool | None = None

    @property
    def key(self) -> str:
        """The etcd key of the workload's record."""
        return WORKLOADS + self.id

    def with_fields(self, **fields: Any) -> Self:
        """Return a copy of the record with these fields replaced."""
        return self.model_copy(update=fields)

    def with_status(self, status: str, reason: str, **fields: Any) -> Self:
        """Return a copy of the record with this status. Its timestamp is updated only if the status differs."""
        moment = self.status_updated_at if status == self.status else now()
        return self.with_fields(status=status, status_reason=reason, status_updated_at=moment, **fields)


def hash_order(order: Order) -> str:
    """Return a hash of an order's content, without its id."""
    content = json.dumps(order.model_dump(mode="json", exclude={"id"}), sort_keys=True)
    return hashlib.sha256(content.encode()).hexdigest()[:16]  # 64 bits


@dataclass(frozen=True)
class Snapshot:
    """A consistent snapshot of all records. `placement` is a revision that changes whenever a workload is placed."""

    nodes: dict[str, Node]
    workloads: dict[str, Workload]
    placement: int


class Records:
    """Reads and writes the records. Methods raise `Away` if the database is unavailable."""

    def __init__(self, store: Store, coordinated: bool) -> None:
        self.store, self.coordinated = store, coordinated

    async def read_snapshot(self) -> Snapshot:
        """Read a consistent snapshot of all servers and workloads."""
        nodes, workloads, placement = await self.store.read(NODES, WORKLOADS, PLACEMENT)
        return Snapshot(
            {name: Node.from_entry(entry) for name, entry in nodes.items()},
            {name: Workload.from_entry(entry) for name, entry in workloads.items()},
            next((entry.revision for entry in placement.values()), ABSENT),
        )

    async def node(self, node_id: str) -> Node | None:
        """Return a server's record, or None if there is none."""
        entry = await self.store.get(NODES + node_id) if node_id else None
        return Node.from_entry(entry) if entry else None

    async def find(self, workload_id: str) -> Workload | None:
        """Return a workload's record, or None if there is none."""
        entry = await self.store.get(WORKLOADS + workload_id)
        return Workload.from_entry(entry) if entry else None

    async def workload(self, workload_id: str) -> Workload:
        """Return a workload's record. Raise a 404 `ServiceError` if there is none."""
        if workload := await self.find(workload_id):
            return workload
        raise ServiceError(404, "not_found", "There is no such workload.")

    async def save(self, record: Record, conditions: Conditions | None = None, placed: bool = False) -> bool:
        """Write a record and update its revision. Return False if it, or a key in `conditions`, has changed meanwhile.

        Set `placed` when a workload gets a server: that invalidates concurrent placements, and deletes its tombstone.
        """
        puts = {record.key: record.model_dump_json()}
        deletes = []
        if placed:
            puts[PLACEMENT] = record.key
            deletes.append(record.key.replace(WORKLOADS, TOMBSTONES))
        revisions = {record.key: record.revision, **(conditions or {})} if self.coordinated else {}
        revision = await self.store.write(puts, deletes, if_revisions=revisions)
        record.revision = revision or record.revision
        return bool(revision)

    async def save_if_changed(
        self, old: Workload, new: Workload, conditions: Conditions | None = None, placed: bool = False
    ) -> bool:
        """Save a workload if it differs from `old`, and log any change of status. Return False on a write conflict."""
        if new == old:
            return True
        saved = await self.save(new, conditions, placed)
        if saved and new.status != old.status:
            transition = {"from": old.status, "to": new.status}
            log.event("state_changed", f"a workload is {new.status}", workload_id=new.id, **transition)
        return saved
