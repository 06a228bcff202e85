"""The client side of one probe run: marks, attempts, and waiting for acknowledged writes."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any, Protocol

lazy from hamcrest import equal_to

from holdfast.base.errors import Broken, ExplainedError, Unknown, explanation_of
from holdfast.base.waiting import SYSTEM_CLOCK, Clock, eventually, fixed_interval
from holdfast.observer.private import FetchedFacts
from holdfast.verdicts.attempts import Attempt, Journal
lazy from holdfast.base.matchers import ComplaintMatcher, without_complaints
lazy from holdfast.observer.clock import ClockReading
lazy from holdfast.observer.sample_progress import sample_progress

JOURNAL_POLL_S = 0.25  # the poll interval for a journal
_FLUSH_S = 0.01  # the poll interval while a known line is being flushed
_MAX_CHUNKS = 2000  # of 1 MB each: more than any run can write
_LAST_CHUNK_BYTES = 250_000  # a shorter chunk has reached the end of the file
_READ_S = 3.0  # per chunk; reads are repeated anyway, and a partitioned node must not block them


class ObserverError(ExplainedError):
    """The observer was unreachable or rejected a request. This says nothing about the system under test."""


class AgentConnection(Protocol):
    """The client interface through which a probe run talks to an agent."""

    node: str

    def call(self, method: str, path: str, body: dict[str, Any] | None, within: float) -> dict[str, Any]:
        """Send a JSON request to the agent's API, and return the parsed response. Raises `ObserverError`."""

    def lines(self, run: str, start: int, within: float) -> bytes:
        """Return a chunk of the named run's journal, from byte offset `start`. Raises `ObserverError`."""

    def clock(self) -> ClockReading:
        """Measure the offset of the agent's clock from the local one. Raises `ObserverError`."""


class ProbeRun:
    """Controls probes that are running in the cluster. If holdfast dies, the observer stops them.

    Times are seconds on the monotonic clock of the agent's node. `to_suite_time` makes runs on two nodes comparable, to
    within `clock.uncertainty` seconds.
    """

    def __init__(
        self,
        name: str,
        agent: AgentConnection,
        within: float,
        clock: Clock = SYSTEM_CLOCK,
        private: FetchedFacts | None = None,
        plan: dict[str, Any] | None = None,
    ) -> None:
        self.name = name
        self.plan = plan or {}  # the JSON that has started it
        self._is_relayed = False
        self.private, self._has_unfetched_facts = private, False
        self.clock = agent.clock()
        self._agent, self._within, self._local_clock = agent, within, clock
        self._journal = Journal()

    @property
    def node(self) -> str:
        """The name of the node whose observer pod sends this run's requests."""
        return self._agent.node

    @property
    def agent(self) -> AgentConnection:
        """The client for the observer that sends this run's requests."""
        return self._agent

    def relay_through(self, start_relay: Callable[[AgentConnection], AgentConnection]) -> None:
        """Put a relay in front of each of the run's observers, the one in the cluster first. See `observer/relay/`."""
        if relay_merged := getattr(self._agent, "relay_through", None):
            relay_merged(start_relay)
        else:
            self._agent = start_relay(self._agent)
        self._is_relayed = True

    def sources(self) -> Sequence[tuple[AgentConnection, int]]:
        """Return each observer that sends this run's traffic, with how many bytes of its event log have been read.

        Another reader can continue from these offsets.
        """
        merged_sources = getattr(self._agent, "sources", None)
        return merged_sources() if merged_sources else [(self._agent, self._journal.bytes_read)]

    @property
    def journal(self) -> Journal:
        """The part of the journal that has been read so far."""
        return self._journal

    @property
    def marks(self) -> dict[str, float]:
        """The times of the named marks in the journal, such as the start of a fault."""
        return dict(self._journal.marks)

    def mark(self, name: str) -> float:
        """Write a named timestamp into the journal, and return its time on the agent's clock.

        The timestamp is taken during this call. So marks before and after a fault's injection enclose it, whatever the
        offset between the clocks.
        """
        response = self._agent.call("POST", f"runs/{self.name}/mark", {"name": name}, self._within)
        self._journal.marks[name] = float(response["at"])
        return float(response["at"])

    def allow(self, most: float, *, dense: bool = False) -> None:
        """Raise the request rate as far as the target can handle, up to `most` per second in total.

        With `dense`, hold the highest rate that has worked so far, even if requests fail. Raises `ObserverError`.
        """
        self._agent.call("POST", f"runs/{self.name}/pace", {"most": most, "dense": dense}, self._within)

    def keep_rate(self) -> None:
        """Turn backoff off, so that a load test keeps its rate even if the target struggles. Raises `ObserverError`."""
        self._agent.call("POST", f"runs/{self.name}/keep-rate", {}, self._within)

    def brake(self, *, armed: bool) -> None:
        """Turn on or off the automatic stop of the traffic when most requests fail or hang.

        Calling `mark`, as is done before a fault, also turns it off. Raises `ObserverError`.
        """
        self._agent.call("POST", f"runs/{self.name}/brake", {"armed": armed}, self._within)

    def read_past(self, mark: str) -> Journal:
        """Read the observer's event log at least up to the timestamp named `mark`, and return the log.

        It then has every request that ended before that time. Raises `ObserverError`, or `Unknown` on a timeout.
        """

        def read_and_check_mark(_: object) -> bool:
            if mark not in self._journal.read_marks and not self._journal.ended:
                self._read_chunk()
            return mark in self._journal.read_marks or self._journal.ended

        reason = "The observer's journal cannot be read"
        pause = fixed_interval(_FLUSH_S, self._local_clock)
        try:
            eventually(read_and_check_mark, equal_to(True), self._within, reason, pause=pause, clock=self._local_clock)
        except Broken as error:
            raise Unknown(explanation_of(error)) from error
        return self._journal

    def _read_chunk(self) -> int:
        """Read the journal's next chunk, and any sensitive results that belong to it. Return the chunk's size."""
        chunk = self._agent.lines(self.name, self._journal.bytes_read, min(self._within, _READ_S))
        self._journal.feed(chunk)
        self._has_unfetched_facts |= b'"facts"' in chunk
        # Fetch them at once, because the agent has little memory and loses them if it restarts.
        if self.private and self._has_unfetched_facts and not self._is_relayed:
            self.private.fetch(self._within)
            self._has_unfetched_facts = False
        return len(chunk)

    def read(self) -> Journal:
        """Fetch the new lines from the agent, and return the updated journal. Raises `ObserverError`."""
        for _ in range(_MAX_CHUNKS):
            if self._read_chunk() < _LAST_CHUNK_BYTES:  # under dense traffic an empty one would never come
                break
        return self._journal

    def attempts(self, probe: str = "") -> list[Attempt]:
        """Refresh the journal, and return all attempts, or those of one probe. Raises `ObserverError`."""
        return self.read().attempts(probe)

    def confirmed(self, probe: str = "", since: float = float("-inf")) -> int:
        """Return the number of successful attempts that started at `since` or later."""
        return sum(attempt.ok and attempt.start >= since for attempt in self.attempts(probe))

    def wait_confirmed(
        self, count: int, probe: str, within: float, since: float = float("-inf"), unless: Callable[[], bool] = bool
    ) -> int:
        """Wait until `count` requests that started at `since` or later have succeeded, and return the actual number.

        An empty `probe` counts the requests of all probes. The wait ends early if `unless()` is True, which by default
        it never is. Raises `Unknown` after `within` seconds. At a low request rate, the timeout restarts as long as
        there are new successes.
        """
        reason = f"{count} confirmed {probe} attempts are needed for a verdict"
        enough: ComplaintMatcher[int] = without_complaints(
            f"at least {count}", lambda actual: [] if actual >= count or unless() else [f"was {actual}"]
        )
        confirmed = 0
        with sample_progress(count) as show:
            while True:
                try:
                    return int(self._wait(lambda: show(self.confirmed(probe, since)), enough, within, reason))
                except Unknown:
                    previous, confirmed = confirmed, sum(attempt.ok for attempt in self._journal.attempts(probe))
                    if confirmed == previous or not (self._journal.is_slow or self._journal.is_ramping):
                        raise

    def wait_ramped(self, within: float, unless: Callable[[], bool] = bool) -> None:
        """Wait until the initial ramp-up of the request rate is over.

        The wait ends early if `unless()` is True, which by default it never is. Raises `Unknown` if requests stop
        succeeding: the timeout of `within` seconds restarts after each success.
        """
        while self.read().is_ramping and not unless():
            self.wait_confirmed(
                self.confirmed() + 1, "", within, unless=lambda: not self._journal.is_ramping or unless()
            )

    def wait_end(self, within: float) -> Journal:
        """Wait until the run has ended, and return its whole journal. Raises `Unknown` after `within` seconds."""
        reason = "The observer's probes must finish"
        self._wait(lambda: self.read().ended, equal_to(True), within, reason)
        return self._journal

    def stop(self, within: float = 30.0) -> Journal:
        """Stop the probes, wait up to `within` seconds for attempts in flight, and return the whole journal."""
        self._agent.call("POST", f"runs/{self.name}/stop", {}, self._within)
        self.wait_end(within)
        self.clock = self.clock.widened_to_cover(self._agent.clock())
        return self._journal

    def to_suite_time(self, moment: float) -> float:
        """Convert a time in this run's journal to holdfast's local monotonic clock."""
        return self.clock.to_local_time(moment)

    def _wait(self, observe: Callable[[], Any], matcher: Any, within: float, reason: str) -> Any:
        """Poll `observe` until its result matches, and return that. Raises `Unknown` after `within` seconds."""
        # An agent on a partitioned node is unreachable but keeps running, so errors are retried.
        try:
            return eventually(
                lambda _: observe(),
                matcher,
                within,
                reason,
                retrying=(ObserverError,),
                pause=fixed_interval(JOURNAL_POLL_S, self._local_clock),
                clock=self._local_clock,
            )
        except Broken as error:
            raise Unknown(explanation_of(error)) from error
