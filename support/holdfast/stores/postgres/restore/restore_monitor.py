"""Waits until a restored copy accepts a write, and distinguishes a bad backup from a problem in the cluster."""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from math import inf

from holdfast.plugin.discovery import Json
from holdfast.plugin.faults import ApiError
from holdfast.plugin.restore import COPY, DurationBounds, RestoredCopyFault, format_time_span
from holdfast.plugin.store import (
    SYSTEM_CLOCK,
    Broken,
    Explanation,
    Finding,
    ObserverError,
    SqlClient,
    SqlError,
    Unknown,
    World,
)
from holdfast.stores.postgres.restore import pods, rules
from holdfast.stores.postgres.restore.pods import RestoreProgress
from holdfast.stores.postgres.restore.restore_method import CopyPlan, RestoreMethod
from holdfast.stores.postgres.restore.server import DrillServer
lazy from holdfast.stores.postgres.restore.judging import EMPTY, restore_failure

_MAX_BLOCKED_S = 90.0  # a copy that is blocked for longer is inconclusive; a volume or a node may appear in less
_MIN_POLL_S = 1.0
_MAX_POLL_S = 10.0
_POLL_SHARE = 0.02  # the poll interval as a share of the elapsed time
_COPY_SELECTOR = ",".join(map("=".join, COPY.items()))
# The errors of a server that is still starting. Any other error is the drill's fault, such as a wrong password.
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
class RestoreMonitor:
    """Measures the time from the creation of a restored copy's objects until it accepts a write."""

    world: World
    method: RestoreMethod
    plan: CopyPlan
    fault: RestoredCopyFault
    live: DrillServer
    sql: SqlClient
    into_table: bool  # whether the account may write only to holdfast's table
    _marks: list[float] = field(default_factory=list)  # just before the creation, and just after it
    _existing_uids: set[str] = field(default_factory=set)  # the uids of the Jobs and events that were there before
    _progress: RestoreProgress = field(default_factory=RestoreProgress)
    _still_down_s: float = 0.0  # seconds until the last poll at which the copy was not yet writable
    _writable_after_s: float = inf  # seconds until it accepted a write
    _blocked_s: float = 0.0  # the total seconds for which the cluster or holdfast blocked it

    def mark(self, name: str) -> float:
        """Record and return the current time. The injector calls this before and after it creates the copy."""
        del name
        if not self._marks:
            existing = [*self._list_new("jobs"), *self._list_new("events")]
            self._existing_uids = {body["metadata"]["uid"] for body in existing}
        self._marks.append(SYSTEM_CLOCK.now())
        return self._marks[-1]

    @property
    def server(self) -> DrillServer:
        """The restored copy's server."""
        return DrillServer(self.sql, self._progress.address, self.live.table)

    def wait(self, limit: float) -> DurationBounds:
        """Wait up to `limit` seconds for the copy to accept a write, and return bounds on how long it took.

        The upper bound is infinite after a timeout. Raise Broken if the restore has failed, and Unknown if the cluster
        or holdfast blocks it.
        """
        if self._progress.blocked_by:  # an earlier step has given up
            raise self._blocked_error()
        last_unblocked_at = last_poll_at = SYSTEM_CLOCK.now()
        while self._writable_after_s == inf and self._still_down_s <= limit and not self._progress.failed:
            self.world.suite.check_lease()
            self.world.suite.stop.raise_if_stopped()
            poll_started = SYSTEM_CLOCK.now()
            self._progress = self._poll()
            now = SYSTEM_CLOCK.now()
            if self._progress.address:
                self._writable_after_s = now - self._marks[0]
                break
            self._still_down_s = poll_started - self._marks[1]
            if self._progress.blocked_by:
                self._blocked_s += now - last_poll_at
            else:
                last_unblocked_at = now
            last_poll_at = now
            if now - last_unblocked_at > _MAX_BLOCKED_S * self.world.suite.settings.patience:
                raise self._blocked_error()
            SYSTEM_CLOCK.sleep(min(_MAX_POLL_S, max(_MIN_POLL_S, _POLL_SHARE * self._still_down_s)))
        if self._progress.failed:
            raise self._failure_error()
        if self._writable_after_s == inf and self._progress.blocked_by:
            raise self._blocked_error()
        return DurationBounds(max(0.0, self._still_down_s - self._blocked_s), self._writable_after_s)

    def timeout_error(self, duration: DurationBounds, limit: float) -> Broken:
        """Return the error for a restore that exceeded `limit` seconds, with any causes from the copy's logs."""
        observation = (
            f"it took {duration}"
            if duration.upper < inf
            else f"after {format_time_span(duration.lower)} {self._progress.waiting_reason}"
        )
        causes = self._causes_from_logs() if duration.upper == inf else []
        if duration.upper == inf and not causes:
            observation += f"; {self._isolation_hint}"
        headline = f"The restored copy was not ready within {format_time_span(limit)}"
        return restore_failure(headline, observation, causes or [rules.SLOW_FINDING])

    def _failure_error(self) -> Broken:
        """Return the error for a restore that has failed, with any causes from the copy's logs."""
        if _NO_DATABASE.search(self._progress.failed):
            return restore_failure(EMPTY, "", [rules.EMPTY.found(self._progress.failed)])
        if causes := self._causes_from_logs():
            headline = EMPTY if causes[0].rule is rules.EMPTY else "The backup cannot be restored"
            return restore_failure(headline, self._progress.failed, causes)
        cause = rules.NOT_RESTORED.found(self._progress.failed)
        return restore_failure("The backup cannot be restored", self._isolation_hint, [cause])

    @property
    def _isolation_hint(self) -> str:
        """A hint for any failure without a known cause: a blocked client may hang or fail without a message."""
        return (
            f"holdfast's NetworkPolicy {RestoredCopyFault.POLICY_NAME} restricts connections out of {self.fault.place}"
        )

    def _blocked_error(self) -> Unknown:
        """Return the inconclusive result for a restore that the cluster or holdfast has blocked."""
        headline = f"The restore in {self.fault.place} was blocked, so the backup was not tested."
        return Unknown(Explanation(headline, observations=[self._progress.blocked_by]))

    def _causes_from_logs(self) -> list[Finding]:
        """Return the causes that the copy's logs name. Raises Unknown if they show a blocked connection."""
        log = pods.logs_of(self.world.installation.cluster, self._list_copy_pods())
        causes = list(self.method.why(log))
        if not causes and _NO_CONNECTION.search(log):
            state = self._progress.failed or self._progress.waiting_reason
            raise Unknown(
                Explanation(
                    f"The restore could not open a connection, so the backup was not tested: {self._isolation_hint}.",
                    observations=[f"{state}, and a log reports an unreachable host"],
                    remedies=[
                        "Allow connections to the backup archive: with `manifest`, add a NetworkPolicy to the file. "
                        "The live database stays blocked, so the restore must start its own PostgreSQL server."
                    ],
                )
            )
        return causes or rules.causes_in(log)

    def _list_new(self, kind: str) -> list[Json]:
        """List the Jobs or warning events in the copy's namespace that did not exist before the restore."""
        fields = "type=Warning" if kind == "events" else ""
        objects = self.world.installation.cluster.list(kind, self.fault.place, fields=fields)
        return [body for body in objects if body["metadata"]["uid"] not in self._existing_uids]

    def _list_copy_pods(self) -> list[Json]:
        return self.fault.list_pods(self.world.installation.cluster)

    def _poll(self) -> RestoreProgress:
        """Return the restore's current state. Its `address` is set only if the copy has accepted a write."""
        try:
            progress = pods.progress(
                self._list_copy_pods(), self._list_new("jobs"), self._list_new("events"), self.plan.server
            )
            if progress.address:
                return self._try_write(progress)
            return RestoreProgress(blocked_by=problem) if (problem := self._check_helper_pods()) else progress
        except (ApiError, ObserverError) as error:
            return RestoreProgress(blocked_by=str(error))

    def _check_helper_pods(self) -> str:
        """Return why holdfast's helper pod, which serves the backup to the copy, is failing, or an empty string."""
        if not any(body["kind"] == "Pod" for body in self.plan.lent):
            return ""
        helpers = self.world.installation.cluster.list("pods", self.fault.live_namespace, _COPY_SELECTOR)
        if helpers and all(pod["status"].get("phase") == "Succeeded" for pod in helpers):  # the transfer is done
            return ""
        progress = pods.progress(helpers, [], [], {})
        return progress.blocked_by or progress.failed

    def _try_write(self, progress: RestoreProgress) -> RestoreProgress:
        """Try a write on the copy. Return `progress` if it succeeds, or else a state that says why it did not."""
        copy, age_s = DrillServer(self.sql, progress.address, self.live.table), SYSTEM_CLOCK.now() - self._marks[0]
        try:
            mark = f"{self.world.traffic.ledger[-6:]}_{age_s:.0f}"
            written = copy.write(self.live, age_s, mark, into_table=self.into_table)
        except SqlError as error:
            message = error.error.splitlines()[0]
            if error.host == progress.address:
                if match := _NO_DATABASE.search(error.error):
                    return RestoreProgress(failed=f"the restored copy is empty: {match[0]}")
                # A ready pod that refuses connections means a wrong port, or a CNI plugin that rejects them.
                is_rejected = progress.has_readiness_probe and "refused" in error.error
                if error.sqlstate == _READ_ONLY or (_STARTING.search(error.error) and not is_rejected):
                    return RestoreProgress(waiting_reason=f"the copy does not accept writes: {message}")
                return RestoreProgress(blocked_by=f"holdfast cannot write to the copy: {message}")
            return RestoreProgress(
                blocked_by=f"holdfast cannot query the live database to confirm that it is not the copy: {message}"
            )
        return progress if written else RestoreProgress(waiting_reason="the copy is still in recovery")
