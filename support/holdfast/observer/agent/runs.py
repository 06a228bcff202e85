"""Open-loop probe runs, journalled to a file that outlives the client that started them."""

from __future__ import annotations

import asyncio
import itertools
import re
import time
from collections.abc import Mapping, Sequence
from math import inf
from pathlib import Path
from typing import Any

from .backoff import Backoff
from .brake import TICK_S, Brake
from .connection_errors import exhausted_setting
from .journal import JournalFile, has_ended, read_lines
from .pace import FEWEST_CONNECTIONS_FOR_EXTRAS, SLOWEST, UNEVEN, Pace, pause_at
from .private import FULL, PrivateFacts
from .probe_process import probe_or_subprocess
from .probes import Probe
from .ramp import Ramp
from .result import Result

_NAME = re.compile(r"^[a-z0-9-]{1,60}$")  # of runs, ledgers and probes: part of file names and of stored notes
_LONGEST_RUN_S = 1800.0  # a forgotten run must not load the system for a night
_KEPT_RUNS_S = 6 * 3600.0  # seconds that the lines of an old run are kept
_KEPT_BYTES = 200 * 2**20  # of old runs; the volume must also hold the new ones, of up to 100 MiB each
_GRACE_S = 2.0  # seconds after the deadline of the last attempt until a run counts as ended
_IDLE_S = 0.05  # seconds between two looks whether extra attempts are due
_TOO_MANY = 429
SPENT = "the journey was done as often as `most_journeys` in the profile allows: raise that for so long a scenario"
# After the brake, single attempts show whether the target recovers: so many good ones in a row, within so many seconds.
_RECOVERED, _TRIED_S = 5, 8.0
_AFTER_GOOD_S, _AFTER_BAD_S = 0.2, 1.0  # pauses between them
_LAST_LINES_S = 1.0  # seconds for the last lines to reach the disk when the agent is told to end


def now() -> float:
    """Seconds on this host's monotonic clock, the only clock of the observer."""
    return time.monotonic()


class Run:
    """One plan in execution. Ends at its deadline or on `stop`, not when its client disconnects."""

    def __init__(self, name: str, plan: Mapping[str, Any], journal: JournalFile) -> None:
        self.name = name
        self.running = True
        self._journal = journal
        self.private = PrivateFacts(str(plan.get("key", "")))
        self.left: Sequence[Mapping[str, Any]] = plan.get("left", ())  # questions that remove its traces
        self._probes: Sequence[Probe] = [probe_or_subprocess(spec) for spec in plan["probes"]]
        self._seconds = float(plan["deadline_s"])
        self._spread = UNEVEN if plan.get("uneven") else 0.0
        self._yields = bool(plan.get("yields"))
        self._allowed: float = plan.get("most") or inf  # further attempts; below 0 once one was left out
        _validate_plan(self._probes, self._seconds)
        self._planned = {probe.name: probe.rate for probe in self._probes}
        self._pace = Pace(sum(self._planned.values()))
        self._slow_start = bool(plan.get("slow_start"))
        self._ramp = _ramp_for(plan, self._planned)
        self._connections: float = plan.get("connections") or inf
        self._ends_at, self._latest_end = inf, now() + float(plan.get("longest_s", 0.0))
        self._numbers = {probe.name: itertools.count() for probe in self._probes}
        self._stop = asyncio.Event()
        self._unguarded = list(plan.get("unguarded", ()))
        self._waits = _polling_seconds(plan)
        self._brake = Brake(self._waits, self._unguarded)
        self._backoff = Backoff(sum(self._planned.values()), self._waits)
        self._spares = "always" if self._yields else plan.get("spares", "never")
        self._backs_off = self._spares != "never"
        self._armed = self._braked = self._faulted = False
        self._trouble = ""  # of the observer itself, such as an answer that it could not read
        self._attempts: set[asyncio.Task[bool]] = set()

    def mark(self, name: str) -> float:
        """Writes a moment of interest into the journal; its time on the observer's clock.

        It releases the brake: whatever fails from now on may be a fault's doing.
        """
        at = now()
        self.brake(armed=False)
        self._backoff.faulted()
        if self._spares == "until_fault":
            self.keep_rate()
        if self.running:
            self._journal.write("mark", name=name, at=at)
        return at

    def allow(self, most: float, *, dense: bool) -> None:
        """See Pace.allow."""
        self._pace.allow(most, now(), dense=dense)

    def keep_rate(self) -> None:
        """Returns to the planned rate; from now on only HTTP 429 lowers it."""
        self._backs_off = False
        self._ramp.finish()
        self._backoff.release()
        self._adapt()

    def brake(self, *, armed: bool) -> None:
        """While armed, the run ends by itself when most of its steady attempts fail or hang."""
        self._armed, self._faulted = armed, not armed
        if not armed:
            self._ramp.finish()

    def renew(self) -> None:
        """Postpone the deadline of slow traffic, because its client is still reading the journal."""
        if now() < self._ends_at and (self._ramp.factor < 1 or min(self._planned.values()) < SLOWEST):
            self._ends_at = max(self._ends_at, min(now() + self._seconds, self._latest_end))

    def stop(self) -> None:
        """No further attempts; those under way end by themselves."""
        self._stop.set()

    def abandon(self, within: float) -> None:
        """Closes the probes and the journal, waiting at most `within` seconds for it to be flushed."""
        if self.running:
            self.running = False
            for probe in self._probes:
                probe.close()
            self._journal.close()
            self._journal.settle(within)

    def settle(self) -> None:
        """After the end: waits until the last lines are in the file."""
        self._journal.settle(_LAST_LINES_S)

    async def execute(self) -> None:
        try:
            for probe in self._probes:
                await probe.prepare()
        except (OSError, TimeoutError) as error:
            self._end(f"a probe could not be prepared: {error}")
            return
        begin = now()
        self._ends_at = begin + self._seconds
        details = {"rates": self._rates(), "unguarded": self._unguarded, "slow_start": self._slow_start}
        self._journal.write("begin", at=begin, deadline=self._ends_at, **details)
        try:
            braked, _ = await asyncio.gather(self._watch(), self._send_traffic(begin))
            if self._attempts:
                await asyncio.wait(self._attempts, timeout=max(probe.within for probe in self._probes) + _GRACE_S)
            if braked:
                self._journal.write("tried", recovered=await self._recovers(braked))
            reason = "its attempts failed before any fault" if self._braked else SPENT if self._allowed < 0 else "over"
            self._end(self._trouble or reason)
        finally:
            self._end("broken off")
            asyncio.get_running_loop().call_later(_LONGEST_RUN_S, self.private.forget)  # the suite may have died

    async def _send_traffic(self, start: float) -> None:
        if self._slow_start:
            start = await self._ramp_up()
        pacers = []
        for place, probe in enumerate(self._probes):
            pacers.append(self._steady(probe, start + place / self._planned[probe.name] / len(self._probes)))
            if self._connections >= FEWEST_CONNECTIONS_FOR_EXTRAS:
                pacers.append(self._extra(probe))
        await asyncio.gather(*pacers)

    async def _ramp_up(self) -> float:
        """Run the ramp, adopt the rate that it finds, and return the time at which the next attempt is due."""
        ramp = self._ramp
        due = await ramp.climb(self._send_batch, self._goes_on_at, now, lambda: sum(self._rates().values()))
        self._planned = {name: rate * ramp.factor for name, rate in self._planned.items()}
        self._pace.start_after(ramp, now())
        if ramp.factor < 1:
            self._backoff = Backoff(sum(self._planned.values()), self._waits)
        if self.running:
            concurrency = ramp.concurrency if ramp.factor < 1 else 0
            self._journal.write("ramped", rates=self._rates(), planned_rates=self._planned, concurrency=concurrency)
        return due

    async def _send_batch(self, name: str, size: int, planned: float) -> bool:
        probe = next(probe for probe in self._probes if probe.name == name)
        return all(await asyncio.gather(*(self._begin(probe, planned, extra=False) for _ in range(size))))

    async def _watch(self) -> Probe | None:
        """Until the run is stopped; the probe for whose sake the brake has done that."""
        while await self._goes_on_at(now() + TICK_S):
            self._adapt()
            if (seen := self._brake.tick(now())) and self._armed and self.running:
                self._braked = True
                self._journal.write("braked", at=now(), **seen)
                return next(probe for probe in self._probes if probe.name == seen["probe"])
        return None

    def _adapt(self) -> None:
        pace, backoff = self._pace, self._backoff
        changed = pace.tick(now())
        if self._backs_off and self._ramp.is_finished:
            changed |= backoff.tick(now(), pace.steady + pace.extra, testing=not self._armed)
        changed, pace.cap = changed or pace.cap != backoff.cap, backoff.cap
        if changed and self.running:
            slowed = {"slowed_at": backoff.slowed_at, "raised_at": backoff.raised_at}
            self._journal.write("paced", at=now(), rates=self._rates(), **slowed)

    async def _recovers(self, probe: Probe) -> bool:
        """Whether the target serves one attempt at a time, now that the traffic has ended."""
        good, until = 0, now() + _TRIED_S
        while good < _RECOVERED and (good or now() < until) and self.running and not self._stop.is_set():
            await asyncio.sleep(_AFTER_GOOD_S if good else _AFTER_BAD_S)
            begun = now()
            served = await self._attempt(probe, next(self._numbers[probe.name]), begun, extra=False)
            good = good + 1 if served and self._brake.is_in_time(probe.name, now() - begun) else 0
        return good == _RECOVERED

    def _end(self, reason: str) -> None:
        if self.running:
            self._journal.write("end", at=now(), reason=reason)
            self.abandon(0.0)

    def _rates(self) -> dict[str, float]:
        return {name: rate * self._pace.steady for name, rate in self._planned.items()}

    async def _steady(self, probe: Probe, planned: float) -> None:
        """Starts attempts at the probe's rate, or unevenly about it, as long as a connection is free for them."""
        in_flight = set[asyncio.Task[bool]]()
        while await self._goes_on_at(planned):
            if len(in_flight) + 1 <= max(1, self._connections / len(self._probes)):
                in_flight.add(task := self._begin(probe, planned, extra=False))
                task.add_done_callback(in_flight.discard)
            planned += pause_at(self._planned[probe.name] * self._pace.steady, self._spread)

    async def _extra(self, probe: Probe) -> None:
        """Starts attempts between the steady ones; one that is overdue, or one too many in flight, is left out.

        They are uneven: with exactly three between any two steady requests, round robin over two pods would send every
        steady one to the same pod, and their error rate would be twice the true one, or zero.
        """
        planned, last, under_way = now(), now(), set[asyncio.Task[bool]]()
        while await self._goes_on_at(planned):
            await asyncio.sleep(0)  # it may be overdue all the time, and must let the attempts run
            rate = self._planned[probe.name] * self._pace.extra if len(self._attempts) <= self._pace.concurrency else 0
            quiet = 0.0 if self._armed else planned - last  # only an outage is worth more attempts that hang
            if rate and self._pace.has_room(probe.name, self._planned[probe.name], len(under_way), quiet):
                last = planned
                under_way.add(task := self._begin(probe, planned, extra=True))
                task.add_done_callback(under_way.discard)
            planned = max(now(), planned + (pause_at(rate, UNEVEN) if rate else _IDLE_S))

    async def _goes_on_at(self, moment: float) -> bool:
        """Waits for that moment; False when the run is stopped first."""
        while (pause := min(moment, self._ends_at) - now()) > 0 and not (self._stop.is_set() or self._braked):
            await asyncio.sleep(min(pause, _IDLE_S))
        if now() >= self._ends_at:
            self.stop()
        return not (self._stop.is_set() or self._braked)

    def _begin(self, probe: Probe, planned: float, *, extra: bool) -> asyncio.Task[bool]:
        task = asyncio.create_task(self._attempt(probe, next(self._numbers[probe.name]), planned, extra=extra))
        self._attempts.add(task)
        task.add_done_callback(self._attempts.discard)
        return task

    async def _attempt(self, probe: Probe, seq: int, planned: float, *, extra: bool) -> bool:
        """Whether it was served."""
        self._allowed -= 1
        if self._allowed < 0:
            self.stop()
            return False
        which = {"probe": probe.name, "seq": seq}
        kind = {"extra": "dense" if self._pace.dense else "hurried"} if extra else self._slowed(probe)
        self._journal.write("intent", **which, planned=planned, start=now(), **kind, **probe.intent(seq))
        if not extra:
            self._brake.begun(probe.name, seq, now())
        if not extra and self._backs_off and probe.name not in self._unguarded:
            self._backoff.begun(probe.name, seq, now())
        try:
            result = await (probe.extra if extra else probe.attempt)(seq)
        except Exception as error:  # a defect of ours must show in the verdict, not vanish in a task
            result = Result("info", f"defect of the observer: {type(error).__name__}: {error}")
        if not self.running:
            return False
        self.private.add(probe.name, seq, result.private)
        if result.unreadable or self.private.is_full:
            self._trouble = result.error if result.unreadable else FULL
            self.stop()
        if result.outcome == "unsent":
            self._journal.write("unsent", **which)
            self._brake.dropped(probe.name, seq)
            self._backoff.dropped(probe.name, seq)
            return False
        if self._yields and result.status == _TOO_MANY:
            self._pace.throttled(planned, now())
            self._journal.write("throttled", **which, rates=self._rates())
            self._brake.dropped(probe.name, seq)
            self._backoff.dropped(probe.name, seq)
            return False
        line, served = {"end": now(), **result.line()}, result.outcome in ("ok", "uncopied")
        self._journal.write("outcome", **which, **line)
        self._brake.ended(probe.name, seq, "" if served else str(line.get("error", "no answer")), now())
        self._backoff.ended(probe.name, seq, now(), served=served)
        if served:
            self._pace.served((probe.name, extra), planned, now())
        else:
            self._pace.failed((probe.name, extra), planned, now())
            if self._slow_start and not (self._faulted or self._braked) and exhausted_setting(result.error):
                self._braked = True  # at the first such error, because the application needs the connections
                counts = {"failed": 1, "of": 1, "well_at_first": False, "ever_served": False}
                self._journal.write("braked", at=now(), probe=probe.name, error=line["error"], **counts)
        return served

    def _slowed(self, probe: Probe) -> dict[str, Any]:
        """See Attempt.slot and Attempt.weight."""
        if (steady := self._pace.steady) == 1:
            return {}
        slot = 1 / (self._planned[probe.name] * steady)
        return {"slot": slot, "weight": self._backoff.usual_factor(self._pace.unslowed) / steady}


class Runs:
    """All runs of this agent, including those from before a restart."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._live: dict[str, Run] = {}
        self._tasks: set[asyncio.Task[None]] = set()
        for path in folder.glob("*.ndjson"):
            if not has_ended(path):
                left = JournalFile(path)
                left.write("end", at=now(), reason="the observer was restarted")
                left.close()
                left.settle(_LAST_LINES_S)

    def start(self, plan: Mapping[str, Any]) -> Run:
        """Begins a run. Raises ValueError or KeyError for a plan that cannot be executed."""
        name = str(plan["id"])
        path = self._path(name)
        if path.exists():
            raise ValueError(f"there has been a run {name} already")
        self._forget_old()
        run = self._open(name, plan, path)
        self._live[name] = run
        task = asyncio.create_task(run.execute())
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return run

    def _open(self, name: str, plan: Mapping[str, Any], path: Path) -> Run:
        journal = JournalFile(path)
        try:
            return Run(name, plan, journal)
        except Exception:
            journal.close()
            path.unlink()
            raise

    def get(self, name: str) -> Run:
        """A run started since the agent's last restart. Raises KeyError."""
        return self._live[name]

    def private(self, question: Mapping[str, Any]) -> dict[str, Any]:
        """The query `private`; see PrivateFacts.fetch. A run from before a restart has none."""
        run = self._live.get(str(question["run"]))
        return run.private.fetch(str(question["key"]), int(question["from"])) if run else {"facts": [], "more": False}

    def stop_of(self, suite_run: str) -> int:
        """Stops the probe runs of one suite run; returns how many were active."""
        theirs = [run for name, run in self._live.items() if run.running and name.startswith(f"{suite_run}-")]
        for run in theirs:
            run.stop()
        return len(theirs)

    def left_by(self, suite_run: str) -> list[Mapping[str, Any]]:
        """The cleanup queries of a suite run's last probe run; it has cleaned up the earlier ones itself."""
        found = [run.left for name, run in self._live.items() if name.startswith(f"{suite_run}-") and run.left]
        return list(found[-1]) if found else []

    def lines(self, name: str, start: int) -> bytes:
        """Lines of a run from byte `start` on. Raises FileNotFoundError."""
        run = self._live.get(name)
        if run and run.running:
            run.renew()
        elif run:
            run.settle()
        return read_lines(self._path(name), start)

    def close(self) -> None:
        """Ends all runs at once: what has been noted is in the files when this returns."""
        for run in self._live.values():
            run.abandon(_LAST_LINES_S)

    @property
    def running(self) -> int:
        """How many runs are under way."""
        return sum(run.running for run in self._live.values())

    def _path(self, name: str) -> Path:
        if not _NAME.match(name):
            raise ValueError(f"{name!r} is no name for a run: small letters, digits and hyphens only")
        return self._folder / f"{name}.ndjson"

    def _forget_old(self) -> None:
        room = _KEPT_BYTES
        for path in sorted(self._folder.glob("*.ndjson"), key=lambda one: -one.stat().st_mtime):
            run, room = self._live.get(path.stem), room - path.stat().st_size
            if (run is None or not run.running) and (room < 0 or time.time() - path.stat().st_mtime > _KEPT_RUNS_S):
                path.unlink()
                self._live.pop(path.stem, None)


def _validate_plan(probes: Sequence[Probe], seconds: float) -> None:
    """Raise ValueError unless the probes have valid, distinct names and the duration is allowed."""
    names = [probe.name for probe in probes]
    if not names or len(set(names)) != len(names) or not all(_NAME.match(name) for name in names):
        raise ValueError(f"the probes need names of their own in small letters, digits and hyphens: {names}")
    if not 0 < seconds <= _LONGEST_RUN_S:
        raise ValueError(f"a run may last {_LONGEST_RUN_S:g} s, not {seconds:g} s")


def _polling_seconds(plan: Mapping[str, Any]) -> dict[str, float]:
    """Return, for each probe, the seconds for which the actions of its journey may poll."""
    seconds = {}
    for spec in plan["probes"]:
        seconds[spec["name"]] = float(sum(step.get("wait_s", 0) for step in spec.get("steps", ())))
    return seconds


def _ramp_for(plan: Mapping[str, Any], rates: Mapping[str, float]) -> Ramp:
    """Return the ramp of a plan. It is finished already if the plan has no slow start."""
    sending_s = {spec["name"]: float(spec.get("sending_s", 0.0)) for spec in plan["probes"]}
    guarded = {name: rate for name, rate in rates.items() if name not in plan.get("unguarded", ())}
    ramp = Ramp(guarded, sending_s, plan.get("connections") or inf)
    if not plan.get("slow_start"):
        ramp.finish()
    return ramp
