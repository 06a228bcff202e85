"""What the observer's clients cost at dense rates: `python -m support.tests.bench.clients [OTHER_CHECKOUT]`.

It needs haproxy and redis-server, no cluster, and judges nothing. The agent of each checkout executes a plan in a
process of its own, in turn; in the middle of it the servers are frozen. The figures are medians of the rounds.
"""

from __future__ import annotations

# ruff: noqa: T201
import contextlib
import signal
import socket
import subprocess
import sys
import time
from json import dumps
from pathlib import Path
from statistics import median, quantiles
from tempfile import TemporaryDirectory

from holdfast.observer.plan import HttpProbe, JourneyProbe, ProbePlan, StoreProbe
from holdfast.verdicts.attempts import Journal
from holdfast.verdicts.gaps import find_success_gaps, longest_success_gap

_ROUNDS, _HEALTHY_S, _FROZEN_S = 5, 1.5, 1.0
# The other checkout must have these names too.
_AGENT = """
import asyncio, json, pathlib, ssl, sys, time
from holdfast.observer.agent import probes, runs, web
from holdfast.observer.agent.journeys import browser
{patch}
async def main():
    all_runs = runs.AgentRuns(pathlib.Path(sys.argv[1]))
    run, cpu = all_runs.start(json.loads(sys.argv[2])), time.process_time()
    print(flush=True)
    while run.running:
        await asyncio.sleep(0.1)
    run.wait_flushed()
    print(time.process_time() - cpu)
asyncio.run(main())
"""
# At its cheapest: one TLS context, and no shared pool, whose upkeep grows with the requests that hang.
_HTTPX_TRANSPORT = """
import anyio._backends._asyncio, httpcore, httpx
context = ssl.create_default_context()
async def exchange(url, method, headers, body, within, *_, **__):
    try:
        async with asyncio.timeout(within), httpx.AsyncHTTPTransport(verify=context) as transport:
            response = await transport.handle_async_request(httpx.Request(method, url, headers=headers, content=body))
            return web.Reply(response.status_code, dict(response.headers), await response.aread())
    except (TimeoutError, httpx.HTTPError) as error:
        return web.Reply(0, error=repr(error))
browser.exchange = probes.exchange = exchange
"""
_HAPROXY = """
frontend site
  mode http
  timeout client 30s
  bind 127.0.0.1:{port}
  http-request return status 200 content-type text/html string "{page}" hdr set-cookie "visit=0123456789abcdef; Path=/"
"""
_STEP = {"verb": "get", "method": "GET", "target": "/", "sentence": "looks", "timeout_s": 5, "wait_s": 0}
_STEP |= {"expect": {"status": [], "contains": ["Welcome"], "lacks": [], "headers": {}, "json": {}}}
_STEP |= {"json": None, "text": None, "basic": "", "id": "", "follow": False, "signs_in": False}
_STEP |= {key: {} for key in ("query", "headers", "form", "files", "keep", "then_send", "values", "writes", "confirms")}


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


@contextlib.contextmanager
def servers(folder, site, redis, sentinel):
    (folder / "haproxy.cfg").write_text(_HAPROXY.format(port=site, page="Welcome " * 500))
    (folder / "sentinel.conf").write_text(f"sentinel monitor primary 127.0.0.1 {redis} 1\n")
    commands = (
        ["haproxy", "-db", "-f", "haproxy.cfg"],
        ["redis-server", "--bind", "127.0.0.1", "--port", str(redis), "--save", ""],
        ["redis-server", "sentinel.conf", "--sentinel", "--bind", "127.0.0.1", "--port", str(sentinel)],
    )
    with contextlib.ExitStack() as stack:
        processes = []
        for command in commands:
            processes.append(stack.enter_context(subprocess.Popen(command, cwd=folder, stdout=subprocess.DEVNULL)))
            stack.callback(processes[-1].kill)
        yield processes[:2]


def plans(site, redis, sentinel):
    url, session = f"http://127.0.0.1:{site}", {"values": {}, "cookies": {}, "headers": {}}
    journey = {"site": {"url": url, "base": url, "hosts": []}, "secrets": {}, "session": session, "steps": [_STEP] * 2}
    endpoints = {"sentinel": {"watchers": [f"127.0.0.1:{sentinel}"], "master": "primary"}}
    endpoints |= {"service": {"host": f"127.0.0.1:{redis}"}}
    return {
        "pages, 2 ways, 200/s": [HttpProbe(name, 100, [url], expect_words="Welcome") for name in ("near", "far")],
        "journeys of 2 requests, 50/s": [JourneyProbe("journey", 50, 5, journey)],
        "Redis, 2 ways, 200/s": [
            StoreProbe("holdfast.stores.redis.probe", name, 100, "bench", endpoint | {"waits": False})
            for name, endpoint in endpoints.items()
        ],
    }


def measure(checkout, patch, probes, frozen):
    """Run the probes with a checkout's agent, and freeze the server processes in `frozen` midway.

    Return CPU per attempt, median and p95 scheduling delay, and the gap between the downtime bounds (all in ms), then
    the number of failed attempts.
    """
    plan = dumps(ProbePlan(probes, 2 * _HEALTHY_S + _FROZEN_S).body("bench"))
    with TemporaryDirectory() as folder:
        command = [sys.executable, "-c", _AGENT.format(patch=patch), folder, plan]
        with subprocess.Popen(command, cwd=checkout / "support", stdout=subprocess.PIPE) as agent:
            agent.stdout.readline()
            for pause, number in ((_HEALTHY_S, signal.SIGSTOP), (_FROZEN_S, signal.SIGCONT)):
                time.sleep(pause)
                for process in frozen:
                    process.send_signal(number)
            cpu = float(agent.stdout.read())
        (journal := Journal()).feed((Path(folder) / "bench.ndjson").read_bytes())
    by_probe = [journal.attempts(probe.name) for probe in probes]
    failed = sum(not attempt.ok for attempts in by_probe for attempt in attempts)
    assert failed < sum(map(len, by_probe)), f"Every attempt failed, so there is nothing to measure: {by_probe[0][0]}"
    delays = [attempt.start - attempt.planned for attempts in by_probe for attempt in attempts]
    width = max(
        gap.upper - gap.lower
        for gap in (longest_success_gap(find_success_gaps(attempts, journal.begin)) for attempts in by_probe)
    )
    times = (cpu / len(delays), median(delays), quantiles(delays, n=20)[-1], width)
    return [*(1000 * seconds for seconds in times), failed]


def main():
    here, ports = Path(__file__).parents[3], [free_port() for _ in range(3)]
    clients = {other: (Path(other), "") for other in sys.argv[1:]} | {"this checkout": (here, "")}
    print("| plan | client | CPU each, ms | late, median, ms | late, 95 %, ms | width of the bounds, ms | failed |")
    with TemporaryDirectory() as folder, servers(Path(folder), *ports) as frozen:
        time.sleep(1)
        for title, probes in plans(*ports).items():
            sides = clients | ({} if "Redis" in title else {"httpx's own transport": (here, _HTTPX_TRANSPORT)})
            rounds = [[measure(*side, probes, frozen) for side in sides.values()] for _ in range(_ROUNDS)]
            for name, rows in zip(sides, zip(*rounds, strict=True), strict=True):
                figures = " | ".join(f"{median(column):.2f}" for column in zip(*rows, strict=True))
                print(f"| {title} | {name} | {figures} |", flush=True)


if __name__ == "__main__":
    main()
