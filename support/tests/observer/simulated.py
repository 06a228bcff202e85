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


class _Jumping(selectors.SelectSelector):
    now = 0.0

    def select(self, timeout=None):
        self.now += timeout or 1e-5
        return []


class _Lines:
    """What one agent writes into the journal that it shares, joined as `joint_run` does it."""

    def __init__(self, journal, probes):
        self._journal, self._probes = journal, probes

    def write(self, event, **told):
        if "rates" in told:
            told["rates"] = self._journal.rates | told["rates"]
        if event == "paced":
            told["of"] = self._probes
        self._journal.feed(json.dumps({"event": event, **told}).encode())

    def close(self):
        pass

    def settle(self, within):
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
    target, seconds, rate=50.0, most=0.0, *, keep_rate=None, agents=((PAGE,),), spares=None, fault=FAULT, **more
):
    """The journal of a run with a fault at FAULT.

    `target`: from the time of a request to its latency and result. `agents`: the probes of each. `keep_rate`: when.
    `spares`: in place of `yields`. `more`: further keys of the plan.
    """
    random.seed(1)
    selector, journal = _Jumping(), Journal()
    loop = asyncio.SelectorEventLoop(selector)
    loop.time = lambda: selector.now

    async def execute(probes, delay):
        await asyncio.sleep(delay)
        how = {"spares": spares} if spares else {"yields": True}
        plan = {"probes": [{"name": name} for name in probes], "deadline_s": seconds - delay, **how, **more}
        run = runs.Run("simulated", plan, _Lines(journal, probes))
        run.brake(armed=True)
        run.allow(most, dense=False)
        loop.call_at(fault, run.mark, "fault")
        loop.call_at(fault, lambda: run.allow(most, dense=True))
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
    """One worker, which also serves the requests whose clients have given up. `capacity`: a second, by the time."""

    def __init__(self, capacity):
        self._capacity, self._free = capacity, 0.0
        self.longest = 0.0

    def __call__(self, now):
        self._free = max(now, self._free) + 1 / self._capacity(now)
        self.longest = max(self.longest, self._free - now)
        return self._free - now, OK


class Probed(Queue):
    """Out of service for as long as a readiness probe, made every two seconds, would wait for more than one."""

    _probed, _ready = -2.0, True

    def __call__(self, now):
        if now >= self._probed + 2:
            self._probed, self._ready = now, self._free - now <= 1
        return super().__call__(now) if self._ready else (0.002, BUSY)


class Shedding:
    """Refuses at once what exceeds its capacity."""

    def __init__(self, capacity, refusal=BUSY):
        self._capacity, self._refusal, self._tokens, self._filled = capacity, refusal, 0.0, -1.0

    def __call__(self, now):
        self._tokens, self._filled = min(3, self._tokens + (now - self._filled) * self._capacity(now)), now
        allowed = self._tokens >= 1
        self._tokens -= allowed
        return 0.005, OK if allowed else self._refusal


def from_the_fault(capacity, until=float("inf")):
    return lambda now: capacity if FAULT <= now < until else 1000
