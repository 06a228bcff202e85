"""Waits until a copy takes a write, and tells a backup that fails from a cluster that hinders."""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from math import inf

from holdfast.base.errors import Broken, Unknown
from holdfast.base.explanation import Explanation
from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.clients.sql import SqlClient, SqlError
from holdfast.faults.copies import COPY, Copy, fence
from holdfast.findings.finding import Finding
from holdfast.kube import ApiError, Json
from holdfast.observer.run import ObserverError
from holdfast.scenario.world import World
from holdfast.stores.postgres.restore import pods, rules
from holdfast.stores.postgres.restore.judging import EMPTY, broken
from holdfast.stores.postgres.restore.pods import Progress
from holdfast.stores.postgres.restore.server import Server
from holdfast.stores.postgres.restore.way import CopyPlan, RestoreMethod
from holdfast.verdicts.restore import Bounds, span

_HINDERED_S = 90.0  # without a break, after which the wait ends as unknown: a volume or a node may come in less
_SOONEST_S, _LATEST_S, _SHARE = 1.0, 10.0, 0.02  # between two looks, and that as a share of the time so far
_MARKED = ",".join(map("=".join, COPY.items()))
# What a server says that is not up yet. Any other error is the drill's own trouble, such as a wrong password.
_STARTING = re.compile(
    "refused|starting up|not yet accepting|not accepting|in recovery|shutting down|closed the connection|restarted"
    "|terminating connection"
)
_NO_DATABASE = re.compile(r'database "[^"]*" does not exist')
_READ_ONLY = "25006"
# What clients log when a NetworkPolicy drops their packets.
_NO_CONNECTION = re.compile(
    r"(connection|operation|connect|urlopen error) timed out|connect ?timeout|timeout expired|dial tcp \S+ i/o timeout"
    r"|failed to connect to .*timeout|could not connect to the endpoint|network is unreachable|no route to host",
    re.IGNORECASE,
)


@dataclass(slots=True)
class Arrival:
    """The time counts from the creation of the copy's objects, which marks it."""

    world: World
    way: RestoreMethod
    plan: CopyPlan
    fault: Copy
    live: Server
    sql: SqlClient
    into_table: bool  # whether the account may write only to holdfast's table
    _marks: list[float] = field(default_factory=list)  # just before the creation, and just after it
    _earlier: set[str] = field(default_factory=set)  # the uids of the Jobs and events that were there before
    _last: Progress = field(default_factory=Progress)
    _down: float = 0.0  # seconds after which it was last seen not to be up
    _up: float = inf
    _hindered: float = 0.0  # seconds in all

    def mark(self, name: str) -> float:
        del name
        if not self._marks:
            self._earlier = {one["metadata"]["uid"] for kind in ("jobs", "events") for one in self._new(kind)}
        self._marks.append(SYSTEM_CLOCK.now())
        return self._marks[-1]

    @property
    def server(self) -> Server:
        return Server(self.sql, self._last.address, self.live.table)

    def wait(self, limit: float) -> Bounds:
        """The time until it took a write, or as far as that is known after `limit`.

        Raises Broken when it has failed for good, and Unknown when the cluster or holdfast is in its way.
        """
        if self._last.hindered:  # an earlier step has given up
            raise self._unknown()
        unhindered = looked = SYSTEM_CLOCK.now()
        while self._up == inf and self._down <= limit and not self._last.failed:
            self.world.suite.check_lease()
            self.world.suite.stop.demand()
            begun, self._last = SYSTEM_CLOCK.now(), self._look()
            now = SYSTEM_CLOCK.now()
            if self._last.address:
                self._up = now - self._marks[0]
                break
            self._down = begun - self._marks[1]
            self._hindered += now - looked if self._last.hindered else 0.0
            unhindered, looked = unhindered if self._last.hindered else now, now
            if now - unhindered > _HINDERED_S * self.world.suite.settings.patience:
                raise self._unknown()
            SYSTEM_CLOCK.sleep(min(_LATEST_S, max(_SOONEST_S, _SHARE * self._down)))
        if self._last.failed:
            raise self._failed()
        if self._up == inf and self._last.hindered:
            raise self._unknown()
        return Bounds(max(0.0, self._down - self._hindered), self._up)

    def too_slow(self, took: Bounds, limit: float) -> Broken:
        seen = f"it took {took}" if took.most < inf else f"after {span(took.least)} {self._last.waits}"
        causes = self._causes() if took.most == inf else []
        if took.most == inf and not causes:
            seen += f"; {self._isolation}"
        return broken(f"The restored copy does not answer within {span(limit)}", seen, causes or [rules.SLOW_FINDING])

    def _failed(self) -> Broken:
        if _NO_DATABASE.search(self._last.failed):
            return broken(EMPTY, "", [rules.EMPTY.found(self._last.failed)])
        if causes := self._causes():
            sentence = EMPTY if causes[0].rule is rules.EMPTY else "The backup cannot be restored"
            return broken(sentence, self._last.failed, causes)
        cause = rules.NOT_RESTORED.found(self._last.failed)
        return broken("The backup cannot be restored", self._isolation, [cause])

    @property
    def _isolation(self) -> str:
        """A hint for any failure without a known cause: a blocked client may hang or fail without a message."""
        return f"holdfast's NetworkPolicy {fence.NAME} restricts connections out of {self.fault.place}"

    def _unknown(self) -> Unknown:
        sentence = f"The copy in {self.fault.place} was hindered, so nothing is known of the backup."
        return Unknown(Explanation(sentence, observations=[self._last.hindered]))

    def _causes(self) -> list[Finding]:
        """Return the causes that the copy's logs name. Raises Unknown if they show a blocked connection."""
        log = pods.logs_of(self.world.installation.cluster, self._pods())
        causes = list(self.way.why(log))
        if not causes and _NO_CONNECTION.search(log):
            raise Unknown(
                Explanation(
                    f"The restore could not open a connection, so the backup was not tested: {self._isolation}.",
                    observations=[f"{self._last.failed or self._last.waits}, and a log reports an unreachable host"],
                    remedies=[
                        "Open the path to the archive: with `manifest`, add a NetworkPolicy to the file. "
                        "The live database stays blocked, so restore into a server that the copy starts itself."
                    ],
                )
            )
        return causes or rules.causes_in(log)

    def _new(self, kind: str) -> list[Json]:
        fields = "type=Warning" if kind == "events" else ""
        found = self.world.installation.cluster.list(kind, self.fault.place, fields=fields)
        return [one for one in found if one["metadata"]["uid"] not in self._earlier]

    def _pods(self) -> list[Json]:
        return self.fault.pod_bodies(self.world.installation.cluster)

    def _look(self) -> Progress:
        """It has an address only if that has taken a write."""
        try:
            seen = pods.progress(self._pods(), self._new("jobs"), self._new("events"), self.plan.server)
            if seen.address:
                return self._written(seen)
            return Progress(hindered=trouble) if (trouble := self._trouble_of_lent()) else seen
        except (ApiError, ObserverError) as error:
            return Progress(hindered=str(error))

    def _trouble_of_lent(self) -> str:
        """What serves the archive to the copy is holdfast's own."""
        if not any(one["kind"] == "Pod" for one in self.plan.lent):
            return ""
        lent = self.world.installation.cluster.list("pods", self.fault.home, _MARKED)
        if lent and all(one["status"].get("phase") == "Succeeded" for one in lent):  # it has delivered
            return ""
        seen = pods.progress(lent, [], [], {})
        return seen.hindered or seen.failed

    def _written(self, seen: Progress) -> Progress:
        copy, made_s = Server(self.sql, seen.address, self.live.table), SYSTEM_CLOCK.now() - self._marks[0]
        try:
            mark = f"{self.world.traffic.ledger[-6:]}_{made_s:.0f}"
            done = copy.write(self.live, made_s, mark, into_table=self.into_table)
        except SqlError as error:
            said = error.error.splitlines()[0]
            if error.host == seen.address:
                if found := _NO_DATABASE.search(error.error):
                    return Progress(failed=f"the restored copy is empty: {found[0]}")
                shut = seen.probed and "refused" in error.error  # a wrong port, or a CNI plugin that rejects
                if error.sqlstate == _READ_ONLY or (_STARTING.search(error.error) and not shut):
                    return Progress(waits=f"it takes no write: {said}")
                return Progress(hindered=f"holdfast cannot write to the copy: {said}")
            return Progress(hindered=f"the live database cannot be told from the copy: {said}")
        return seen if done else Progress(waits="it has not left recovery")
