"""The client side of one probe run: marks, attempts, and waiting for acknowledged writes."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any, Protocol

from hamcrest import equal_to

from holdfast.base.errors import Broken, ExplainedError, Unknown, explanation_of
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.base.waiting import SYSTEM_CLOCK, Clock, eventually, steadily
from holdfast.observer.clock import ClockReading
from holdfast.observer.private import FetchedFacts
from holdfast.observer.sample_progress import sample_progress
from holdfast.verdicts.attempts import Attempt, Journal

LOOK_S = 0.25  # seconds between two reads of a journal while something is waited for
_FLUSH_S = 0.01  # seconds between two reads while a line is on its way to the file
_MOST_PIECES = 200  # of 1 MB each: more lines than any run can write
_LAST_PIECE = 250_000  # bytes: the agent has not cut off a shorter one
_READ_S = 3.0  # seconds for one piece: reading is repeated anyway, and a node that was cut off must not hold it up


class ObserverError(ExplainedError):
    """The observer could not be reached, or refused: nothing was learnt about the system under test."""


class AgentLine(Protocol):
    """One agent, as a run needs it."""

    node: str

    def call(self, method: str, path: str, body: dict[str, Any] | None, within: float) -> dict[str, Any]:
        """One exchange of JSON. Raises ObserverError."""

    def lines(self, run: str, start: int, within: float) -> bytes:
        """Lines of a run from a byte on. Raises ObserverError."""

    def clock(self) -> ClockReading:
        """The agent's clock against the suite's. Raises ObserverError."""


class ProbeRun:
    """A run under way in the cluster. It goes on when the suite dies, and ends by its own deadline.

    Times are seconds on the monotonic clock of the agent's node; `to_suite_time` makes runs on two nodes
    comparable, right to within `clock.uncertainty` seconds.
    """

    def __init__(
        self,
        name: str,
        agent: AgentLine,
        within: float,
        clock: Clock = SYSTEM_CLOCK,
        private: FetchedFacts | None = None,
    ) -> None:
        self.name = name
        self.private, self._lacks_private = private, False
        self.clock = agent.clock()
        self._agent, self._within, self._suite_clock = agent, within, clock
        self._journal = Journal()

    @property
    def node(self) -> str:
        return self._agent.node

    @property
    def agent(self) -> AgentLine:
        return self._agent

    def sources(self) -> Sequence[tuple[AgentLine, int]]:
        """For a second reader: each agent whose `lines` change nothing, and how many bytes have been read of it."""
        joined = getattr(self._agent, "sources", None)
        return joined() if joined else [(self._agent, self._journal.bytes_read)]

    @property
    def journal(self) -> Journal:
        """What has been read so far."""
        return self._journal

    @property
    def marks(self) -> dict[str, float]:
        """The marks that have been set, by name."""
        return dict(self._journal.marks)

    def mark(self, name: str) -> float:
        """Writes a moment into the journal; the moment lies between this call's start and its end.

        What is done after it returns is later than the mark, what was done before the call is earlier: marks before
        and after an injection enclose it, whatever the clocks show.
        """
        answer = self._agent.call("POST", f"runs/{self.name}/mark", {"name": name}, self._within)
        self._journal.marks[name] = float(answer["at"])
        return float(answer["at"])

    def allow(self, most: float, *, dense: bool = False) -> None:
        """Adds attempts between the steady ones, as many as the target takes, up to `most` per second in all.

        `dense`: no more than it has taken so far, however many fail from now on. Raises ObserverError.
        """
        self._agent.call("POST", f"runs/{self.name}/pace", {"most": most, "dense": dense}, self._within)

    def keep_rate(self) -> None:
        """Strain no longer lowers the steady rate: for a promise about bearing a load. Raises ObserverError."""
        self._agent.call("POST", f"runs/{self.name}/keep-rate", {}, self._within)

    def brake(self, *, armed: bool) -> None:
        """While armed, the agent ends the run when most attempts fail or hang. A mark releases it. ObserverError."""
        self._agent.call("POST", f"runs/{self.name}/brake", {"armed": armed}, self._within)

    def read_past(self, mark: str) -> Journal:
        """Read the journal until it has every attempt that ended before this mark. Raises ObserverError or Unknown."""

        def arrived(_: object) -> bool:
            if mark not in self._journal.read_marks and not self._journal.ended:
                self._read_piece()
            return mark in self._journal.read_marks or self._journal.ended

        reason = "The observer's journal cannot be read"
        pause = steadily(_FLUSH_S, self._suite_clock)
        try:
            eventually(arrived, equal_to(True), self._within, reason, pause=pause, clock=self._suite_clock)
        except Broken as error:
            raise Unknown(explanation_of(error)) from error
        return self._journal

    def _read_piece(self) -> int:
        piece = self._agent.lines(self.name, self._journal.bytes_read, min(self._within, _READ_S))
        self._journal.feed(piece)
        self._lacks_private |= b'"facts"' in piece
        if self.private and self._lacks_private:  # at once: the agent has little memory, and loses it at a restart
            self.private.fetch(self._within)
            self._lacks_private = False
        return len(piece)

    def read(self) -> Journal:
        """Reads what has been written since the last time. Raises ObserverError."""
        for _ in range(_MOST_PIECES):
            if self._read_piece() < _LAST_PIECE:  # under dense traffic an empty one would never come
                break
        return self._journal

    def attempts(self, probe: str = "") -> list[Attempt]:
        """All attempts so far, or those of one probe, read again. Raises ObserverError."""
        return self.read().attempts(probe)

    def confirmed(self, probe: str = "", since: float = float("-inf")) -> int:
        """How many attempts that began at `since` or later have been confirmed."""
        return sum(attempt.ok and attempt.start >= since for attempt in self.attempts(probe))

    def wait_confirmed(
        self, count: int, probe: str, within: float, since: float = float("-inf"), unless: Callable[[], bool] = bool
    ) -> int:
        """Wait until so many attempts are confirmed, or `unless` holds. Raise Unknown after `within` seconds.

        Slow traffic gets that time again and again, as long as each period brings new confirmations.
        """
        reason = f"{count} confirmed {probe} attempts are needed for a verdict"
        enough: ComplaintMatcher[int] = without_complaints(
            f"at least {count}", lambda seen: [] if seen >= count or unless() else [f"was {seen}"]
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
        """Wait until the ramp has ended, or `unless` holds. Raise Unknown after `within` seconds without a success."""
        while self.read().is_ramping and not unless():
            self.wait_confirmed(
                self.confirmed() + 1, "", within, unless=lambda: not self._journal.is_ramping or unless()
            )

    def wait_end(self, within: float) -> Journal:
        """Waits until the run is over and everything has been read; Unknown when it is not within `within` seconds."""
        reason = "The observer's run must come to its end"
        self._wait(lambda: self.read().ended, equal_to(True), within, reason)
        return self._journal

    def stop(self, within: float = 30.0) -> Journal:
        """No further attempts; waits for those under way (at most `within` seconds) and reads the rest."""
        self._agent.call("POST", f"runs/{self.name}/stop", {}, self._within)
        self.wait_end(within)
        self.clock = self.clock.joined(self._agent.clock())
        return self._journal

    def to_suite_time(self, moment: float) -> float:
        """A moment of this run on the suite's own monotonic clock."""
        return self.clock.to_ours(moment)

    def _wait(self, observe: Callable[[], Any], matcher: Any, within: float, reason: str) -> Any:
        # While its node is cut off the agent cannot be reached; it goes on, and is read when it can be.
        try:
            return eventually(
                lambda _: observe(),
                matcher,
                within,
                reason,
                retrying=(ObserverError,),
                pause=steadily(LOOK_S, self._suite_clock),
                clock=self._suite_clock,
            )
        except Broken as error:
            raise Unknown(explanation_of(error)) from error
