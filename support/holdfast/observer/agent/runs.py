"""Executes probe plans on a fixed schedule, and writes each attempt to a journal."""

from __future__ import annotations

import asyncio
import itertools
import re
import time
from collections.abc import Mapping, Sequence
from math import inf
from pathlib import Path
from typing import Any

from . import store_modules
from .backoff import Backoff
from .brake import TICK_S, Brake
from .connection_errors import exhausted_setting
from .journal import JournalFile, has_ended, read_lines
from .pace import FEWEST_CONNECTIONS_FOR_EXTRAS, MAX_JITTER, MIN_THROTTLED_RATE, RateController, jittered_interval
from .private import BUFFER_FULL_MESSAGE, PrivateFacts
from .probe_process import probe_or_subprocess
from .probes import HttpProbe, Probe
from .ramp import Ramp
from .result import Result
from .write_budget import WriteBudget

_VALID_NAME = re.compile(r"^[a-z0-9-]{1,60}$")  # of runs, ledgers and probes: part of file names and of stored notes
_LONGEST_RUN_S = 1800.0  # a forgotten run must not load the system for a night
_UNREAD_S = 900.0  # a prolonged run ends if nobody has read its journal for this long
_LONGEST_PROLONGED_S = 24 * 3600.0
RESTART_MESSAGE = "the observer was restarted"
_PAUSED_MESSAGE = "the observer got no heartbeat from holdfast, and paused the traffic"
ABANDONED_MESSAGE = "the observer got no heartbeat from holdfast, so it ended the traffic and removed the test data"
_KEPT_RUNS_S = 6 * 3600.0  # seconds that the lines of an old run are kept
_KEPT_BYTES = 200 * 2**20  # of old runs; the volume must also hold the new ones, of up to 100 MiB each
_GRACE_S = 2.0  # seconds after the deadline of the last attempt until a run counts as ended
_IDLE_S = 0.05  # how often to check whether extra attempts are due
_CONFLICT, _TOO_MANY_REQUESTS = 409, 429
JOURNEY_LIMIT_MESSAGE = (
    "the journey has reached the limit `most_journeys` in the profile: raise it for a scenario of this length"
)
# After the brake, the target has recovered if this many single attempts in a row succeed, starting within this time.
_RECOVERY_STREAK, _TRIED_S = 5, 8.0
_AFTER_GOOD_S, _AFTER_BAD_S = 0.2, 1.0  # pauses between those attempts
_FLUSH_TIMEOUT_S = 1.0


def now() -> float:
    """Return the monotonic time in seconds. All times in a journal use this clock."""
    return time.monotonic()


class AgentRun:
    """One plan in execution. It ends at its deadline or on `stop`, and sends nothing while it is paused."""

    def __init__(self, name: str, plan: Mapping[str, Any], journal: JournalFile) -> None:
        self.name = name
        self.running = True
        self.heard_at = now()  # when holdfast last showed that it is alive
        self._paused_at: float | None = None
        self._journal = journal
        self.private = PrivateFacts(str(plan.get("key", "")))
        self.clean_up_queries: Sequence[Mapping[str, Any]] = plan.get("left", ())  # queries that remove its test data
        self._probes: Sequence[Probe] = [probe_or_subprocess(spec) for spec in plan["probes"]]
        self._seconds = float(plan["deadline_s"])
        self._jitter = MAX_JITTER if plan.get("uneven") else 0.0
        self._obeys_rate_limits = bool(plan.get("yields"))
        self._attempts_left: float = plan.get("most") or inf  # negative once the limit has prevented an attempt
        _validate_plan(self._probes, self._seconds)
        self._planned_rates = {probe.name: probe.rate for probe in self._probes}
        self._pace = RateController(sum(self._planned_rates.values()))
        self._slow_start = bool(plan.get("slow_start"))
        self._fixed_rate = bool(plan.get("fixed_rate"))
        self._ramp = _ramp_for(plan, self._planned_rates)
        self._connections: float = plan.get("connections") or inf
        self._ends_at, self._latest_end = inf, now() + float(plan.get("longest_s", 0.0))
        self._sequences = {probe.name: itertools.count(plan.get("first_seq", 0)) for probe in self._probes}
        self._data_kept_until = now() + min(_longest_run_s(spec) for spec in plan["probes"])
        self._is_prolonged = False
        self._budget: WriteBudget | None = None
        self._filler: Probe | None = None
        self._stop = asyncio.Event()
        self._unguarded = list(plan.get("unguarded", ()))
        self._polling_s = _polling_seconds(plan)
        self._brake = Brake(self._polling_s, self._unguarded)
        self._backoff = Backoff(sum(self._planned_rates.values()), self._polling_s)
        self._backoff_mode = "always" if self._obeys_rate_limits else plan.get("spares", "never")
        self._backs_off = self._backoff_mode != "never"
        self._armed = self._braked = self._faulted = False
        self._early_end_reason = ""  # such as a response that the observer could not read
        self._attempts: set[asyncio.Task[bool]] = set()

    def mark(self, name: str) -> float:
        """Write a named timestamp, such as the start of a fault, into the run's event log, and return its time.

        From now on, failing requests no longer stop the run automatically, because a fault may be causing them.
        """
        at = now()
        self.brake(armed=False)
        self._backoff.record_fault()
        if self._backoff_mode == "until_fault":
            self.keep_rate()
        if self.running:
            self._journal.write("mark", name=name, at=at)
        return at

    def set_max_rate(self, max_rate: float, *, dense: bool) -> None:
        """Let the request rate grow beyond the planned rate, up to `max_rate` per second in total.

        `dense` is for use during a fault: the highest rate that has worked so far is kept even if requests fail.
        """
        self._pace.set_max_rate(max_rate, now(), dense=dense)

    def keep_rate(self) -> None:
        """Return to the planned rate and turn backoff off. From now on, only HTTP 429 lowers the rate."""
        self._backs_off = False
        self._ramp.finish()
        self._backoff.remove_cap()
        self._adapt()

    def brake(self, *, armed: bool) -> None:
        """Arm or disarm the emergency brake, which stops the run when most of its steady attempts fail or hang."""
        self._armed, self._faulted = armed, not armed
        if not armed:
            self._ramp.finish()

    def extend_deadline(self) -> None:
        """Postpone the automatic end of a prolonged run, or of a slow one that needs longer for its samples.

        This is called whenever holdfast reads the results, which shows that it is still waiting for them.
        """
        if self._is_prolonged:
            self._ends_at = min(now() + _UNREAD_S, self._latest_end)
        elif now() < self._ends_at and (
            self._ramp.factor < 1 or min(self._planned_rates.values()) < MIN_THROTTLED_RATE
        ):
            self._ends_at = max(self._ends_at, min(now() + self._seconds, self._latest_end))

    def prolong(self, until: float | None) -> float:
        """Continue for as long as the journal is read, and return the latest time at which the run will end.

        That is `until`, or by default when the first test data may expire.
        """
        self._is_prolonged = True
        self._latest_end = self._data_kept_until if until is None else float(until)
        self.extend_deadline()
        return self._latest_end

    def limit_writes(self, filler: Mapping[str, Any] | None, total: int) -> None:
        """Make `total` journeys last, by sending the HTTP request `filler` in place of most. None ends that."""
        self._filler = HttpProbe(filler) if filler else None
        self._budget = self._budget or WriteBudget(total)

    def discard_lines(self, before: int) -> None:
        """Free the disk space of the journal up to this byte offset, of which holdfast has a copy."""
        self._journal.discard_before(before)

    @property
    def is_paused(self) -> bool:
        """Whether the run sends nothing until the next heartbeat."""
        return self._paused_at is not None

    @property
    def requests_per_s(self) -> float:
        """The steady rate of all probes together."""
        return 0.0 if self.is_paused else sum(self._rates().values())

    def pause(self) -> None:
        """Start no attempts until the next heartbeat."""
        if self._paused_at is None:
            self._paused_at = now()

    def record_heartbeat(self) -> None:
        """Record that holdfast is alive. This ends a pause, and journals it as a gap in the measurement."""
        self.heard_at = now()
        self._end_pause()

    def _end_pause(self) -> None:
        if self._paused_at is not None and self.running:
            name = f"{self.name} paused {self._paused_at}"
            self._journal.write("unobserved", name=name, start=self._paused_at, end=now(), reason=_PAUSED_MESSAGE)
        self._paused_at = None

    def stop(self, early_end_reason: str = "") -> None:
        """Start no more attempts. Those in flight finish normally. A reason marks the measurement as incomplete."""
        self._early_end_reason = self._early_end_reason or early_end_reason
        self._stop.set()

    def abandon(self, within: float) -> None:
        """Close the probes and the journal at once, and wait up to `within` seconds for the journal to be flushed."""
        if self.running:
            self.running = False
            for probe in self._probes:
                probe.close()
            self._journal.close()
            self._journal.wait_flushed(within)

    def wait_flushed(self) -> None:
        """Wait briefly until the journal of a finished run is flushed to its file."""
        self._journal.wait_flushed(_FLUSH_TIMEOUT_S)

    async def execute(self) -> None:
        """Send the plan's traffic until it is stopped or reaches its deadline, and journal why it ended."""
        try:
            for probe in self._probes:
                await probe.prepare()
        except (OSError, TimeoutError) as error:
            self._end(f"a probe could not be prepared: {error}")
            return
        begin = now()
        self._ends_at = begin + self._seconds
        details = {"rates": self._rates(), "unguarded": self._unguarded, "slow_start": self._slow_start}
        self._journal.write("begin", at=begin, deadline=self._ends_at, fixed_rate=self._fixed_rate, **details)
        try:
            braked, _ = await asyncio.gather(self._monitor_target(), self._send_traffic(begin))
            if self._attempts:
                await asyncio.wait(self._attempts, timeout=max(probe.within for probe in self._probes) + _GRACE_S)
            if braked:
                self._journal.write("tried", recovered=await self._check_recovery(braked))
            if self._braked:
                reason = "its requests failed before any fault was injected"
            elif self._attempts_left < 0:
                reason = JOURNEY_LIMIT_MESSAGE
            else:
                reason = "over"  # readers of the journal take this for a normal end
            self._end(self._early_end_reason or reason)
        finally:
            self._end("the probe run was aborted")
            asyncio.get_running_loop().call_later(_LONGEST_RUN_S, self.private.forget)  # in case holdfast has died

    async def _send_traffic(self, start: float) -> None:
        """Ramp up if the plan says so, then send the attempts of all probes, staggered, until the run stops."""
        if self._slow_start:
            start = await self._ramp_up()
        senders = []
        for index, probe in enumerate(self._probes):
            senders.append(
                self._send_steady(probe, start + index / self._planned_rates[probe.name] / len(self._probes))
            )
            if self._connections >= FEWEST_CONNECTIONS_FOR_EXTRAS:
                senders.append(self._send_extra(probe))
        await asyncio.gather(*senders)

    async def _ramp_up(self) -> float:
        """Increase the traffic gradually to measure the target's capacity, and lower the planned rates if needed.

        Return the time at which the next request is due.
        """
        ramp = self._ramp
        due = await ramp.climb(self._send_batch, self._sleep_unless_stopped, now, lambda: sum(self._rates().values()))
        self._planned_rates = {name: rate * ramp.factor for name, rate in self._planned_rates.items()}
        self._pace.start_after(ramp, now())
        if ramp.factor < 1:
            self._backoff = Backoff(sum(self._planned_rates.values()), self._polling_s)
        if self.running:
            concurrency = ramp.concurrency if ramp.factor < 1 else 0
            self._journal.write(
                "ramped", rates=self._rates(), planned_rates=self._planned_rates, concurrency=concurrency
            )
        return due

    async def _send_batch(self, name: str, size: int, planned: float) -> bool:
        """Send `size` concurrent attempts of the named probe, and return whether all succeeded."""
        while self.is_paused:
            if not await self._sleep_unless_stopped(now() + _IDLE_S):
                return False
        probe = next(probe for probe in self._probes if probe.name == name)
        return all(await asyncio.gather(*(self._start_attempt(probe, planned, extra=False) for _ in range(size))))

    async def _monitor_target(self) -> Probe | None:
        """Adjust the request rate to the target's health twice a second, until the run stops.

        If most of a probe's requests fail before any fault, stop the traffic and return that probe. Return None if the
        run stops for another reason.
        """
        while await self._sleep_unless_stopped(now() + TICK_S):
            self._adapt()
            if (failures := self._brake.tick(now())) and self._armed and self.running:
                self._braked = True
                self._journal.write("braked", at=now(), **failures)
                return next(probe for probe in self._probes if probe.name == failures["probe"])
        return None

    def _adapt(self) -> None:
        """Update the request rate for backoff and HTTP 429 throttling, and write any change to the journal."""
        pace, backoff = self._pace, self._backoff
        changed = pace.tick(now())
        if self._backs_off and self._ramp.is_finished:
            changed |= backoff.tick(now(), pace.steady_factor + pace.extra_factor, testing=not self._armed)
        changed = changed or pace.cap != backoff.cap
        pace.cap = backoff.cap
        if changed and self.running:
            slowed = {"slowed_at": backoff.slowed_at, "raised_at": backoff.raised_at}
            self._journal.write("paced", at=now(), rates=self._rates(), **slowed)

    async def _check_recovery(self, probe: Probe) -> bool:
        """Send one request at a time after an emergency stop, and return whether the target serves them again."""
        streak, deadline = 0, now() + _TRIED_S
        while streak < _RECOVERY_STREAK and (streak or now() < deadline) and self.running and not self._stop.is_set():
            await asyncio.sleep(_AFTER_GOOD_S if streak else _AFTER_BAD_S)
            begun = now()
            served = await self._start_attempt(probe, begun, extra=False)
            streak = streak + 1 if served and self._brake.is_in_time(probe.name, now() - begun) else 0
        return streak == _RECOVERY_STREAK

    def _end(self, reason: str) -> None:
        """Write the final event with this reason to the journal, and close the run, unless it is already closed."""
        if self.running:
            self._end_pause()
            self._journal.write("end", at=now(), reason=reason)
            self.abandon(0.0)

    def _rates(self) -> dict[str, float]:
        """Return each probe's current steady rate, in attempts per second."""
        return {name: rate * self._pace.steady_factor for name, rate in self._planned_rates.items()}

    async def _send_steady(self, probe: Probe, planned: float) -> None:
        """Send the probe's regular requests at its rate until the run stops, without waiting for responses.

        The first is sent at the time `planned`. A request is skipped if it would exceed the connection limit.
        """
        in_flight = set[asyncio.Task[bool]]()
        while await self._sleep_unless_stopped(planned):
            if not self.is_paused and len(in_flight) + 1 <= max(1, self._connections / len(self._probes)):
                in_flight.add(task := self._start_attempt(probe, planned, extra=False))
                task.add_done_callback(in_flight.discard)
            planned += jittered_interval(self._planned_rates[probe.name] * self._pace.steady_factor, self._jitter)

    async def _send_extra(self, probe: Probe) -> None:
        """Send optional requests between the probe's regular ones, to get more samples, until the run stops.

        They are skipped while too many are in flight. Their intervals are random, because a fixed pattern could make a
        round-robin load balancer send every regular request to the same pod, which would distort the error rate.
        """
        planned, last, in_flight = now(), now(), set[asyncio.Task[bool]]()
        while await self._sleep_unless_stopped(planned):
            await asyncio.sleep(0)  # yield to the attempts, even if this loop is always behind schedule
            rate = (
                self._planned_rates[probe.name] * self._pace.extra_factor
                if len(self._attempts) <= self._pace.concurrency and not self.is_paused
                else 0
            )
            quiet = 0.0 if self._armed else planned - last  # only an outage is worth more attempts that hang
            if rate and self._pace.may_start_extra(
                probe.name, self._planned_rates[probe.name], len(in_flight), quiet, planned
            ):
                last = planned
                in_flight.add(task := self._start_attempt(probe, planned, extra=True))
                task.add_done_callback(in_flight.discard)
            planned = max(now(), planned + (jittered_interval(rate, MAX_JITTER) if rate else _IDLE_S))

    async def _sleep_unless_stopped(self, moment: float) -> bool:
        """Sleep until this monotonic time and return True, or return False as soon as the run stops."""
        while (pause := min(moment, self._ends_at) - now()) > 0 and not (self._stop.is_set() or self._braked):
            await asyncio.sleep(min(pause, _IDLE_S))
        if now() >= self._ends_at:
            self.stop()
        return not (self._stop.is_set() or self._braked)

    def _start_attempt(self, probe: Probe, planned: float, *, extra: bool) -> asyncio.Task[bool]:
        """Start the probe's next attempt in the background. The task's result says whether it succeeded.

        `planned` is the time for which it was scheduled. `extra` marks an optional request beyond the planned rate.
        """
        # Record the rate now: the next attempt is scheduled from it, and it may change before the task runs.
        pacing = self._pacing_fields(probe, extra=extra)
        seq = next(self._sequences[probe.name])
        task = asyncio.create_task(self._attempt(probe, seq, planned, pacing, extra=extra))
        self._attempts.add(task)
        task.add_done_callback(self._attempts.discard)
        return task

    async def _attempt(self, probe: Probe, seq: int, planned: float, pacing: dict[str, Any], *, extra: bool) -> bool:
        """Send the probe's request number `seq`, log its outcome, and return whether it succeeded.

        The outcome is also used to adjust the request rate. `planned` is the time for which the request was scheduled.
        `pacing` is logged with it. `extra` marks an optional request beyond the planned rate.
        """
        slots = 1
        if self._budget and self._filler and not extra:
            slots = self._budget.take_slot(planned, self._attempts_left)
            if not slots:
                return await self._fill_slot(self._filler, self._budget, probe.name, seq, planned, pacing)
        self._attempts_left -= 1
        if self._attempts_left < 0:
            self.stop()
            return False
        identity = {"probe": probe.name, "seq": seq}
        if slots > 1:
            pacing["weight"] = slots * pacing.get("weight", 1.0)
        self._journal.write("intent", **identity, planned=planned, start=now(), **pacing, **probe.intent(seq))
        if not extra:
            self._brake.record_start(probe.name, seq, now())
        if not extra and self._backs_off and probe.name not in self._unguarded:
            self._backoff.record_start(probe.name, seq, now())
        try:
            result = await (probe.extra if extra else probe.attempt)(seq)
        except Exception as error:  # a defect of ours must show in the verdict, not vanish in a task
            result = Result("info", f"defect of the observer: {type(error).__name__}: {error}")
        if not self.running:
            return False
        self.private.add(probe.name, seq, result.private)
        if result.unreadable or self.private.is_full:
            self.stop(result.error if result.unreadable else BUFFER_FULL_MESSAGE)
        if result.outcome == "unsent":
            self._journal.write("unsent", **identity)
            self._brake.discard_attempt(probe.name, seq)
            self._backoff.discard_attempt(probe.name, seq)
            return False
        if self._obeys_rate_limits and result.status == _TOO_MANY_REQUESTS:
            self._pace.record_throttling(planned, now())
            self._journal.write("throttled", **identity, rates=self._rates())
            self._brake.discard_attempt(probe.name, seq)
            self._backoff.discard_attempt(probe.name, seq)
            return False
        line, served = {"end": now(), **result.line()}, result.outcome in ("ok", "uncopied")
        self._journal.write("outcome", **identity, **line)
        is_conflict = result.status == _CONFLICT and not served
        if is_conflict and (extra or self._pace.extra_factor):  # the extra requests made our own writes overlap
            self._set_aside(probe.name, [seq])
        self._brake.record_end(probe.name, seq, "" if served else str(line.get("error", "no answer")), now())
        self._backoff.record_end(probe.name, seq, now(), served=served)
        if self._budget:
            self._set_aside(probe.name, self._budget.record_journey(seq, now() - planned, served=served))
        if served:
            self._pace.record_response((probe.name, extra), planned, now())
        else:
            self._pace.record_failure((probe.name, extra), planned, now(), is_conflict=is_conflict)
            if self._slow_start and not (self._faulted or self._braked) and exhausted_setting(result.error):
                self._braked = True  # at the first such error, because the application needs the connections
                counts = {"failed": 1, "of": 1, "well_at_first": False, "ever_served": False}
                self._journal.write("braked", at=now(), probe=probe.name, error=line["error"], **counts)
        return served

    async def _fill_slot(
        self, filler: Probe, budget: WriteBudget, name: str, seq: int, planned: float, pacing: Mapping[str, Any]
    ) -> bool:
        """Request a page in place of a journey of the named probe, and return whether that succeeded.

        It is logged as a dense attempt, which shows an outage but stays out of error rates and latencies.
        """
        identity = {"probe": name, "seq": seq}
        slot = pacing.get("slot", 0.0)
        self._journal.write("intent", **identity, planned=planned, start=now(), extra="dense", filler=True, slot=slot)
        result = await filler.attempt(seq)
        served = result.outcome == "ok"
        if result.status == _TOO_MANY_REQUESTS:
            self._pace.record_throttling(planned, now())
            self._journal.write("throttled", **identity, rates=self._rates())
        else:
            self._journal.write("outcome", **identity, end=now(), **result.line())
            self._set_aside(name, [seq] if result.unreadable else budget.record_filler(seq, served=served))
        return served

    def _set_aside(self, probe: str, numbers: Sequence[int]) -> None:
        """Log that these attempts prove nothing."""
        for seq in numbers:
            self._journal.write("set_aside", probe=probe, seq=seq)

    def _pacing_fields(self, probe: Probe, *, extra: bool) -> dict[str, Any]:
        """Return the fields to log with an extra request, or with one that is sent at a reduced rate. Otherwise `{}`.

        `slot` is the interval between requests in seconds. `weight` corrects statistics for a temporary slowdown: at a
        third of the usual rate, each request counts three times.
        """
        if extra:
            return {"extra": "dense" if self._pace.dense else "hurried"}
        if (steady := self._pace.steady_factor) == 1:
            return {}
        slot = 1 / (self._planned_rates[probe.name] * steady)
        return {
            "slot": slot,
            "weight": self._backoff.factor_outside_slow_phase(self._pace.factor_without_backoff) / steady,
        }


class AgentRuns:
    """All runs of this agent, including those from before a restart."""

    def __init__(self, folder: Path) -> None:
        """Use this folder for journals, and mark those that a restart has interrupted as ended."""
        self._folder = folder
        self._live: dict[str, AgentRun] = {}
        self._tasks: set[asyncio.Task[None]] = set()
        for path in folder.glob("*.ndjson"):
            if not has_ended(path):
                journal = JournalFile(path)
                journal.write("end", at=now(), reason=RESTART_MESSAGE)
                journal.close()
                journal.wait_flushed(_FLUSH_TIMEOUT_S)

    def start(self, plan: Mapping[str, Any]) -> AgentRun:
        """Start executing a plan in the background. Raises ValueError or KeyError for an invalid plan."""
        name = str(plan["id"])
        path = self._journal_path(name)
        if path.exists():
            raise ValueError(f"a probe run named {name} already exists")
        self._delete_old_journals()
        run = self._create_run(name, plan, path)
        self._live[name] = run
        task = asyncio.create_task(run.execute())
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return run

    def _create_run(self, name: str, plan: Mapping[str, Any], path: Path) -> AgentRun:
        """Create a run with a new journal file at `path`, and delete that file if the plan is invalid."""
        journal = JournalFile(path)
        try:
            return AgentRun(name, plan, journal)
        except Exception:
            journal.close()
            path.unlink()
            raise

    def get(self, name: str) -> AgentRun:
        """Return the named run. Raises KeyError unless it was started since the agent's last restart."""
        return self._live[name]

    def record_heartbeat(self, name: str) -> bool:
        """Record that holdfast still wants the named run, and return whether that is running."""
        run = self._live.get(name)
        if run:
            run.record_heartbeat()
        return bool(run and run.running)

    def fetch_private_facts(self, query: Mapping[str, Any]) -> dict[str, Any]:
        """Return the next batch of a run's sensitive results, such as sessions. They do not survive a restart."""
        run = self._live.get(str(query["run"]))
        return run.private.fetch(str(query["key"]), int(query["from"])) if run else {"facts": [], "more": False}

    def stop_runs_of(self, test_run: str) -> int:
        """Stop all probe runs that this holdfast run has started, and return how many were active."""
        active = [run for name, run in self._live.items() if run.running and name.startswith(f"{test_run}-")]
        for run in active:
            run.stop()
        return len(active)

    def clean_up_queries_of(self, test_run: str) -> list[Mapping[str, Any]]:
        """Return the queries that delete the test data of a holdfast run that has died.

        Only its last probe run with such queries counts, because holdfast has already cleaned up the earlier ones.
        """
        clean_ups = [
            run.clean_up_queries
            for name, run in self._live.items()
            if name.startswith(f"{test_run}-") and run.clean_up_queries
        ]
        return list(clean_ups[-1]) if clean_ups else []

    def read_journal(self, name: str, start: int) -> bytes:
        """Return a chunk of the named run's journal, from byte offset `start`. Raises FileNotFoundError."""
        run = self._live.get(name)
        if run and run.running:
            run.extend_deadline()
        elif run:
            run.wait_flushed()
        return read_lines(self._journal_path(name), start)

    def close(self) -> None:
        """End all runs immediately, and flush their journals."""
        for run in self._live.values():
            run.abandon(_FLUSH_TIMEOUT_S)

    @property
    def active(self) -> list[AgentRun]:
        """The probe runs that have not ended."""
        return [run for run in self._live.values() if run.running]

    @property
    def running(self) -> int:
        """The number of active probe runs."""
        return len(self.active)

    def _journal_path(self, name: str) -> Path:
        """Return the path of the named run's event log. Raises ValueError if the name is invalid."""
        if not _VALID_NAME.match(name):
            raise ValueError(f"{name!r} is not a valid run name: use up to 60 lower-case letters, digits and hyphens")
        return self._folder / f"{name}.ndjson"

    def _delete_old_journals(self) -> None:
        """Delete the journals of finished runs that are too old or exceed the disk budget."""
        bytes_left = _KEPT_BYTES
        for path in sorted(self._folder.glob("*.ndjson"), key=lambda file: -file.stat().st_mtime):
            run = self._live.get(path.stem)
            bytes_left -= path.stat().st_size
            if (run is None or not run.running) and (
                bytes_left < 0 or time.time() - path.stat().st_mtime > _KEPT_RUNS_S
            ):
                path.unlink()
                self._live.pop(path.stem, None)


def _validate_plan(probes: Sequence[Probe], seconds: float) -> None:
    """Raise ValueError unless the probes have valid, distinct names and the duration is allowed."""
    names = [probe.name for probe in probes]
    if not names or len(set(names)) != len(names) or not all(_VALID_NAME.match(name) for name in names):
        raise ValueError(f"a plan needs probes with unique names of lower-case letters, digits and hyphens: {names}")
    if not 0 < seconds <= _LONGEST_RUN_S:
        raise ValueError(f"a probe run must last more than 0 and at most {_LONGEST_RUN_S:g} s, not {seconds:g} s")


def _longest_run_s(spec: Mapping[str, Any]) -> float:
    """Return for how long this probe may be prolonged.

    A store's test data may expire, which would look like a loss. So the probe must state its limit.
    """
    kind = spec.get("kind", "")
    if "." not in kind:
        return _LONGEST_PROLONGED_S
    return float(spec.get("longest_run_s") or store_modules.module_attribute(kind, "LONGEST_RUN_S") or _UNREAD_S)


def _polling_seconds(plan: Mapping[str, Any]) -> dict[str, float]:
    """Return, by probe name, the total seconds that its journey's steps may spend polling for an expected response."""
    seconds = {}
    for spec in plan["probes"]:
        seconds[spec["name"]] = float(sum(step.get("wait_s", 0) for step in spec.get("steps", ())))
    return seconds


def _ramp_for(plan: Mapping[str, Any], rates: Mapping[str, float]) -> Ramp:
    """Create the `Ramp` that increases a plan's traffic gradually towards `rates` (requests per second by probe).

    If the plan does not set `slow_start`, it is marked as finished, so the traffic starts at the full rate.
    """
    sending_s = {spec["name"]: float(spec.get("sending_s", 0.0)) for spec in plan["probes"]}
    guarded = {name: rate for name, rate in rates.items() if name not in plan.get("unguarded", ())}
    ramp = Ramp(guarded, sending_s, plan.get("connections") or inf)
    if not plan.get("slow_start"):
        ramp.finish()
    return ramp
