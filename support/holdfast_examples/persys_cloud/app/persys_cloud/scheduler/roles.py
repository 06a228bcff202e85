"""What a scheduler has only for as long as it renews a lease: its entry in DNS, and perhaps the leadership."""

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
LEADS = Gauge("prow_scheduler_leader", "Whether this scheduler repairs")
_MARGIN_S = 0.5  # a leader stops so long before its lease can have ended


class Leadership:
    """Only the leader looks at the servers and repairs."""

    def __init__(self, settings: Scheduler, store: Store) -> None:
        self._settings, self._store, self._turn = settings, store, asyncio.Lock()
        self._lease, self._revision, self._until, self._given_up = "", ABSENT, 0.0, False
        self._since = time.time()
        LEADS.set_function(lambda: self.leads)

    @property
    def leads(self) -> bool:
        """By its own clock: one that was frozen knows without asking that it may have been replaced."""
        return not self._settings.coordination or time.monotonic() < self._until

    @property
    def condition(self) -> Conditions:
        """Under which whatever the leader writes is written."""
        return {LEADER: self._revision} if self._settings.coordination else {}

    @property
    def watching_s(self) -> float:
        """For how long it has led and had the database: only so long can it have missed somebody's heartbeats."""
        return time.time() - max(self._since, self._store.since)

    async def campaign(self) -> None:
        """Stay the leader, or become it when there is none."""
        async with self._turn:
            begun, present = time.monotonic(), await self._store.get(LEADER)
            if self._given_up or not self._settings.coordination:
                return
            if not (present and present.revision == self._revision and await self._store.renew(self._lease)):
                self._lose()
                if present or not await self._win():
                    return
            self._since = self._since if self.leads else time.time()
            self._until = begun + self._settings.leader_lease_s - _MARGIN_S

    async def give_up(self) -> None:
        """For good, so that another one need not wait for the end of the lease."""
        async with self._turn:
            self._given_up, held = True, self._revision
            self._lose()
            if held:
                await self._store.write({}, [LEADER], at={LEADER: held})

    async def _win(self) -> bool:
        self._lease = await self._store.lease(self._settings.leader_lease_s)
        name = json.dumps({"instance": self._settings.pod_name})
        self._revision = await self._store.write({LEADER: name}, at={LEADER: ABSENT}, lease=self._lease)
        if self._revision:
            log.event("leader_gained", "this scheduler leads")
        return bool(self._revision)

    def _lose(self) -> None:
        if self._revision:
            log.event("leader_lost", "this scheduler leads no more", logging.WARNING)
        self._revision, self._until = ABSENT, 0.0


class Announcement:
    """The entry by which gateways find this scheduler."""

    def __init__(self, settings: Scheduler, store: Store) -> None:
        self._settings, self._store, self._turn = settings, store, asyncio.Lock()
        self._folder = f"{settings.names}/_prow-scheduler/_tcp/"
        self._entry = json.dumps(
            {"host": settings.pod_ip, "port": settings.secure_port, "ttl": settings.announce_ttl_s}
        )
        self._lease, self._withdrawn, self._ends = "", False, not sabotaged("announce-forever")

    async def renew(self) -> None:
        """It is written again when it is missing or different. Entries that would never end are nobody's."""
        async with self._turn:
            if self._withdrawn:
                return
            (entries,) = await self._store.read(self._folder)
            own = entries.get(self._settings.pod_name)
            if self._ends and (endless := [self._folder + name for name, one in entries.items() if not one.leased]):
                await self._store.write({}, endless)
            if self._lease and await self._store.renew(self._lease) and own and own.value == self._entry:
                return
            self._lease = await self._store.lease(self._settings.announce_lease_s)
            entry = {self._folder + self._settings.pod_name: self._entry}
            await self._store.write(entry, lease=self._lease if self._ends else "0")
            log.event("announced", "gateways can find this scheduler")

    async def withdraw(self) -> None:
        """For good."""
        async with self._turn:
            if not self._withdrawn and self._ends:
                self._withdrawn = True
                await self._store.write({}, [self._folder + self._settings.pod_name])
                log.event("withdrawn", "gateways find this scheduler no more")
