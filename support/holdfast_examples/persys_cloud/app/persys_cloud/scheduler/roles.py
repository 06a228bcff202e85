"""Leader election and DNS registration. A scheduler holds each only as long as it renews an etcd lease."""

import asyncio
import json
import logging
import time

from prometheus_client import Gauge
from ref_common import log
from ref_common.sabotage import sabotaged

from persys_cloud.scheduler.records import Conditions
from persys_cloud.settings import Scheduler
from persys_cloud.store import ABSENT, Store

LEADER = "/prow/leader"
IS_LEADER = Gauge("prow_scheduler_leader", "Whether this scheduler repairs")
_MARGIN_S = 0.5  # a leader steps down this long before its lease can expire


class Leadership:
    """Leader election among the schedulers. Only the leader polls the servers and repairs workloads."""

    def __init__(self, settings: Scheduler, store: Store) -> None:
        self._settings, self._store, self._lock = settings, store, asyncio.Lock()
        self._lease = ""
        self._revision = ABSENT
        self._leader_until = 0.0
        self._resigned = False
        self._leader_since = time.time()
        IS_LEADER.set_function(lambda: self.is_leader)

    @property
    def is_leader(self) -> bool:
        """Whether this scheduler is the leader.

        It uses the local clock, so after a freeze it knows that its lease ended.
        """
        return not self._settings.coordination or time.monotonic() < self._leader_until

    @property
    def condition(self) -> Conditions:
        """The transaction condition that makes a write fail if this scheduler is no longer the leader."""
        return {LEADER: self._revision} if self._settings.coordination else {}

    @property
    def watching_s(self) -> float:
        """The seconds for which this scheduler has been the leader with a working database.

        Only heartbeats that were missed in this time count against a server.
        """
        return time.time() - max(self._leader_since, self._store.since)

    async def campaign(self) -> None:
        """Renew the leadership, or try to acquire it if there is no leader."""
        async with self._lock:
            started, entry = time.monotonic(), await self._store.get(LEADER)
            if self._resigned or not self._settings.coordination:
                return
            if not (entry and entry.revision == self._revision and await self._store.renew(self._lease)):
                self._step_down()
                if entry or not await self._try_acquire():
                    return
            if not self.is_leader:
                self._leader_since = time.time()
            self._leader_until = started + self._settings.leader_lease_s - _MARGIN_S

    async def resign(self) -> None:
        """Resign permanently, so that another scheduler can take over without waiting for the lease to expire."""
        async with self._lock:
            self._resigned, held = True, self._revision
            self._step_down()
            if held:
                await self._store.write({}, [LEADER], if_revisions={LEADER: held})

    async def _try_acquire(self) -> bool:
        """Try to create the leader key with a new lease, and return whether that succeeded."""
        self._lease = await self._store.lease(self._settings.leader_lease_s)
        name = json.dumps({"instance": self._settings.pod_name})
        self._revision = await self._store.write({LEADER: name}, if_revisions={LEADER: ABSENT}, lease=self._lease)
        if self._revision:
            log.event("leader_gained", "this scheduler leads")
        return bool(self._revision)

    def _step_down(self) -> None:
        """Stop acting as the leader, without changing the database."""
        if self._revision:
            log.event("leader_lost", "this scheduler leads no more", logging.WARNING)
        self._revision, self._leader_until = ABSENT, 0.0


class DnsRegistration:
    """Maintains the DNS entry through which gateways discover this scheduler."""

    def __init__(self, settings: Scheduler, store: Store) -> None:
        self._settings, self._store, self._lock = settings, store, asyncio.Lock()
        self._prefix = f"{settings.dns_key_prefix}/_prow-scheduler/_tcp/"
        self._entry = json.dumps(
            {"host": settings.pod_ip, "port": settings.secure_port, "ttl": settings.announce_ttl_s}
        )
        self._lease = ""
        self._withdrawn = False
        self._expires = not sabotaged("announce-forever")

    async def renew(self) -> None:
        """Renew this scheduler's DNS entry, or rewrite it if it is missing or wrong.

        Entries without a lease are deleted, because they belong to no scheduler and would never expire.
        """
        async with self._lock:
            if self._withdrawn:
                return
            (entries,) = await self._store.read(self._prefix)
            current = entries.get(self._settings.pod_name)
            unleased = [self._prefix + name for name, stored in entries.items() if not stored.leased]
            if self._expires and unleased:
                await self._store.write({}, unleased)
            if self._lease and await self._store.renew(self._lease) and current and current.value == self._entry:
                return
            self._lease = await self._store.lease(self._settings.announce_lease_s)
            entry = {self._prefix + self._settings.pod_name: self._entry}
            await self._store.write(entry, lease=self._lease if self._expires else "0")
            log.event("announced", "gateways can find this scheduler")

    async def withdraw(self) -> None:
        """Delete this scheduler's DNS entry, and stop renewing it."""
        async with self._lock:
            if not self._withdrawn and self._expires:
                self._withdrawn = True
                await self._store.write({}, [self._prefix + self._settings.pod_name])
                log.event("withdrawn", "gateways find this scheduler no more")
