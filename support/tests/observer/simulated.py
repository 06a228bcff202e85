"""The agent's real run against a modelled target, on a clock that jumps from one timer to the next."""

import asyncio
import json
import random
import selectors
from unittest.mock import patch

from holdfast.observer.agent import runs
from holdfast.observer.agent.result import Result
from holdfast.verdicts.attempts import Journal

PAGE, FAULT = "page", 10.0
OK, BUSY, REFUSED = Result("ok", status=200), Result("fail", "busy", 503), Result("fail", "connection refused")
TIMEOUT_S = 5.0


class _TimeSkippingSelector(selectors.SelectSelector):
    """Advances the simulated clock instead of waiting."""

    now = 0.0

    def select(self, timeout=None):
        self.now += timeout or 1e-5
        return []


class _SharedJournalWriter:
    """Writes one agent's events into a shared journal, merging them as `joint_run` does."""

    def __init__(self, journal, probes):
        self._journal, self._probes = journal, probes

    def write(self, event, **fields):
        if "rates" in fields:
            fields["rates"] = self._journal.rates | fields["rates"]
        if event == "paced":
            fields["of"] = self._probes
        self._journal.feed(json.dumps({"event": event, **fields}).encode())

    def close(self):
        pass

    def wait_flushed(self, within):
        pass


class _Probe:
    within = TIMEOUT_S

    def __init__(self, name, rate, target):
        self.name, self.rate, self._target = name, rate, target

    async def prepare(self):
        pass

    def intent(self, seq):
        return {}

    def close(self):
        pass

    async def attempt(self, seq):
        seconds, result = self._target(runs.now())
        await asyncio.sleep(min(seconds, TIMEOUT_S))
        return result if seconds < TIMEOUT_S else Result("info", "timeout")

    extra = attempt


def simulate(
    target, seconds, rate=50.0, most=0.0, *, keep_rate=None, agents=((PAGE,),), spares=None, fault=FAULT, **plan_options
):
    """Simulate a probe run with a fault at the time `fault`, and return its journal.

    `target` maps a request's time to (latency, result). `most` limits the rate including extra attempts. `agents` lists
    each agent's probes. `keep_rate` is the time at which backoff is turned off. `spares` replaces the plan's `yields`.
    """
    random.seed(1)
    selector, journal = _TimeSkippingSelector(), Journal()
    loop = asyncio.SelectorEventLoop(selector)
    loop.time = lambda: selector.now

    async def execute(probes, delay):
        await asyncio.sleep(delay)
        backoff = {"spares": spares} if spares else {"yields": True}
        plan = {"probes": [{"name": name} for name in probes], "deadline_s": seconds - delay, **backoff, **plan_options}
        run = runs.AgentRun("simulated", plan, _SharedJournalWriter(journal, probes))
        run.brake(armed=True)
        run.set_max_rate(most, dense=False)
        loop.call_at(fault, run.mark, "fault")
        loop.call_at(fault, lambda: run.set_max_rate(most, dense=True))
        if keep_rate is not None:
            loop.call_at(keep_rate, run.keep_rate)
        await run.execute()

    with (
        patch.object(runs, "now", loop.time),
        patch.object(runs, "probe_or_subprocess", lambda spec: _Probe(spec["name"], rate, target)),
    ):
        tasks = [loop.create_task(execute(probes, 0.23 * number)) for number, probes in enumerate(agents)]
        loop.run_until_complete(asyncio.gather(*tasks))
    loop.close()
    return journal


class Queue:
    """A server with one worker, which also serves abandoned requests.

    `capacity` maps a time to requests per second.
    """

    def __init__(self, capacity):
        self._capacity, self._idle_at = capacity, 0.0
        self.longest = 0.0

    def __call__(self, now):
        self._idle_at = max(now, self._idle_at) + 1 / self._capacity(now)
        self.longest = max(self.longest, self._idle_at - now)
        return self._idle_at - now, OK


class QueueWithReadinessProbe(Queue):
    """A queueing server that is unready while its readiness probe, sent every 2 s, would wait more than 1 s."""

    _probed_at, _ready = -2.0, True

    def __call__(self, now):
        if now >= self._probed_at + 2:
            self._probed_at, self._ready = now, self._idle_at - now <= 1
        return super().__call__(now) if self._ready else (0.002, BUSY)


class LoadSheddingServer:
    """A server that immediately rejects the requests beyond its capacity."""

    def __init__(self, capacity, refusal=BUSY):
        self._capacity, self._refusal, self._tokens, self._refilled_at = capacity, refusal, 0.0, -1.0

    def __call__(self, now):
        self._tokens, self._refilled_at = min(3, self._tokens + (now - self._refilled_at) * self._capacity(now)), now
        allowed = self._tokens >= 1
        self._tokens -= allowed
        return 0.005, OK if allowed else self._refusal


def capacity_during_fault(capacity, until=float("inf")):
    """Return a capacity function: `capacity` requests per second from the fault to `until`, and 1000 otherwise."""
    return lambda now: capacity if FAULT <= now < until else 1000
