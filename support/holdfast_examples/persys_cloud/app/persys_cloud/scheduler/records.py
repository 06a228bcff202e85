"""Servers and workloads as the database has them. A record is only written over the revision that was read."""

import hashlib
import json
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any, Literal, Self

from pydantic import Field, IPvAnyAddress
from ref_common import log
from ref_common.errors import Refusal

from persys_cloud.orders import Id, Order, Shape
from persys_cloud.store import ABSENT, Entry, Store

NODES, WORKLOADS, TOMBSTONES, PLACEMENT = "/nodes/", "/workloads/", "/tombstones/", "/prow/placement"
ACTIVE, INACTIVE = "active", "Inactive"
ENDED = ("Completed", "Failed", "Stopped")  # left only when a customer asks
Conditions = Mapping[str, int]  # key -> the revision that it must have


def now() -> datetime:
    """The time of this scheduler."""
    return datetime.now(UTC)


def age(moment: datetime) -> float:
    """Seconds since then."""
    return (now() - moment).total_seconds()


class Record(Shape):
    """Something in the database."""

    revision: int = Field(default=ABSENT, exclude=True)

    @classmethod
    def of(cls, entry: Entry) -> Self:
        """As it was read."""
        return cls.model_validate_json(entry.value).model_copy(update={"revision": entry.revision})

    @property
    def key(self) -> str:
        """Where it is stored."""
        raise NotImplementedError


class Heartbeat(Shape):
    """What an agent sends again and again."""

    node_id: Id
    timestamp: datetime


class Registration(Heartbeat):
    """What an agent says of its server: cores and megabytes."""

    ip_address: IPvAnyAddress
    agent_port: int = Field(gt=0, lt=2**16)
    hostname: str = Field(min_length=1)
    total_cpu: float = Field(gt=0, allow_inf_nan=False)
    total_memory: int = Field(gt=0)
    labels: dict[str, str] = Field(default_factory=dict)


class Node(Record):
    """One server. `last_timestamp` is that of its last message, in milliseconds of its own clock."""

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
        """See Record."""
        return NODES + self.node_id


class Workload(Order, Record):
    """One order, and what has become of it."""

    node_id: str = ""
    previous_node: str = ""
    status: str = "Scheduled"
    status_reason: str = "the order was accepted"
    status_updated_at: datetime = Field(default_factory=now)
    desired_state: Literal["Running", "Stopped", "Deleted"] = "Running"
    created_at: datetime = Field(default_factory=now)
    handed_at: datetime = Field(default_factory=now)  # when its agent was last told something
    lost_at: datetime | None = None  # when a loss was noticed that is not repaired yet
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
        """See Record."""
        return WORKLOADS + self.id

    def changed(self, **fields: Any) -> Self:
        """The same with other values."""
        return self.model_copy(update=fields)

    def shown_as(self, status: str, reason: str, **fields: Any) -> Self:
        """The same with another status; the moment is that at which it became so."""
        moment = self.status_updated_at if status == self.status else now()
        return self.changed(status=status, status_reason=reason, status_updated_at=moment, **fields)


def hash_of(order: Order) -> str:
    """The same for orders with the same content."""
    content = json.dumps(order.model_dump(mode="json", exclude={"id"}), sort_keys=True)
    return hashlib.sha256(content.encode()).hexdigest()[:16]  # 64 bits


@dataclass(frozen=True)
class Everything:
    """All records at one moment. `placement` changes with every workload that gets a server."""

    nodes: dict[str, Node]
    workloads: dict[str, Workload]
    placement: int


class Records:
    """Reads and writes them. Raises Away as the store does."""

    def __init__(self, store: Store, coordinated: bool) -> None:
        self.store, self.coordinated = store, coordinated

    async def everything(self) -> Everything:
        """As it is now."""
        nodes, workloads, placement = await self.store.read(NODES, WORKLOADS, PLACEMENT)
        return Everything(
            {name: Node.of(entry) for name, entry in nodes.items()},
            {name: Workload.of(entry) for name, entry in workloads.items()},
            next((entry.revision for entry in placement.values()), ABSENT),
        )

    async def node(self, node_id: str) -> Node | None:
        """One server."""
        entry = await self.store.get(NODES + node_id) if node_id else None
        return Node.of(entry) if entry else None

    async def find(self, workload_id: str) -> Workload | None:
        """One workload."""
        entry = await self.store.get(WORKLOADS + workload_id)
        return Workload.of(entry) if entry else None

    async def workload(self, workload_id: str) -> Workload:
        """One workload. Raises Refusal when there is none."""
        if found := await self.find(workload_id):
            return found
        raise Refusal(404, "not_found", "There is no such workload.")

    async def save(self, record: Record, also: Conditions | None = None, placed: bool = False) -> bool:
        """Whether it was written: nobody else has changed it, nor the keys of `also`. It has its new revision then."""
        puts = {record.key: record.model_dump_json()} | ({PLACEMENT: record.key} if placed else {})
        buried = [record.key.replace(WORKLOADS, TOMBSTONES)] if placed else []
        at = {record.key: record.revision, **(also or {})} if self.coordinated else {}
        revision = await self.store.write(puts, buried, at=at)
        record.revision = revision or record.revision
        return bool(revision)

    async def change(self, old: Workload, new: Workload, also: Conditions | None = None, placed: bool = False) -> bool:
        """The same for a workload, which is only written when something is different."""
        if new == old:
            return True
        saved = await self.save(new, also, placed)
        if saved and new.status != old.status:
            between = {"from": old.status, "to": new.status}
            log.event("state_changed", f"a workload is {new.status}", workload_id=new.id, **between)
        return saved
