"""How long a verdict takes: `python -m support.tests.bench [ROW ...]`, on the embedded cluster. It judges nothing."""

from __future__ import annotations

import os
import subprocess
import sys
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from statistics import median

from holdfast.base.progress import ProgressReporter
from holdfast.profiles.systems import SYSTEMS
from holdfast_lab import commands, delivery, kubectl, systems
from support.tests.bench.rival import chaos_toolkit, incomplete_for
from support.tests.bench.timed import BEHAVE, HOLDFAST, Timed, timed

_ROUNDS = 3
_PHASES = 8


def row(name: str, values: Sequence[float], digits: int = 1) -> str:
    """Format a Markdown table row with the median and range of the values."""
    spread = f" ({min(values):.{digits}f} to {max(values):.{digits}f})" if len(values) > 1 else ""
    return f"| {name} | {median(values):.{digits}f}{spread} |"


def profile(runs: Sequence[Timed]) -> Iterator[str]:
    """Yield table rows with the mean duration of the longest phases, then the messages of failed scenarios."""
    for phase, seconds in sum((run.phases for run in runs), Counter()).most_common(_PHASES):
        yield f"|   of which: {phase} | {seconds / len(runs):.1f} |"
    yield row("  the cores were busy, %", [100 * run.busy for run in runs], 0)
    yield from (f"red: {message}" for message in dict.fromkeys(message for run in runs for message in run.red))


def up(*arguments: str) -> None:
    subprocess.run([HOLDFAST, "up", *arguments], check=True, stdout=subprocess.DEVNULL)


def warm(name: str) -> None:
    """Deploy a fixture and the observer. Scale the examples down, or each run would scale them down and up again."""
    timed(HOLDFAST, "test", "--tags", "@smoke", profile=name)
    delivery.scale_to_zero(systems.named(systems.ALL), commands.local_platform(), ProgressReporter())


def killed() -> Iterator[str]:
    """Time the scenario that kills the PostgreSQL primary, compare it with Chaos Toolkit, and yield table rows."""
    warm("patroni")
    platform = commands.local_platform()
    command = f"{kubectl.program(platform)} --kubeconfig {platform.kubeconfig}"
    runs, away, rival = [], [], []
    for _ in range(_ROUNDS):
        rival.append(chaos_toolkit(command))
        with incomplete_for() as seconds:
            runs.append(timed(HOLDFAST, "test", "--name", "primary database is killed", profile="patroni"))
        away += seconds
    outages = [run.failures[0].outage for run in runs]
    yield row("the primary database is killed, command to verdict, s", [run.to_verdict for run in runs])
    yield row("the same to the report, s", [run.seconds for run in runs])
    yield from profile(runs)
    yield row("outage plus rejoin, s", away)
    yield row("beyond that, s", [run.to_verdict - seconds for run, seconds in zip(runs, away, strict=True)])
    yield row("distance between the bounds, s", [outage.most - outage.least for outage in outages if outage.most], 3)
    for place, until in enumerate(("a write is accepted", "the replicas stream")):
        yield row(f"Chaos Toolkit until {until}, s", [timings[place] for timings in rival])
        yield row("holdfast over that", [run.to_verdict / other[place] for run, other in zip(runs, rival, strict=True)])


def website() -> Iterator[str]:
    """Time the scenario that shuts down a website pod, and yield table rows."""
    warm("notes")
    command = (HOLDFAST, "test", "--name", "No requests fail when a pod of the website is shut down")
    runs = [timed(*command, profile="notes") for _ in range(_ROUNDS)]
    yield row("a pod of the website is shut down, command to report, s", [run.seconds for run in runs])
    yield from profile(runs)


def postgres() -> Iterator[str]:
    warm("patroni")
    run = timed(HOLDFAST, "test", "features/postgres", profile="patroni")
    yield row("features/postgres on patroni, min", [run.seconds / 60])
    yield from profile([run])


def shop_smoke() -> Iterator[str]:
    runs = [timed(HOLDFAST, "test", "--tags", "@smoke", profile="jewelry-shop") for _ in range(1 + _ROUNDS)][1:]
    yield row("smoke of the shop, command to report, s", [run.seconds for run in runs])
    yield from profile(runs)


def smoke() -> Iterator[str]:
    up("--system", "all")
    runs = [timed(BEHAVE, "--tags", "@smoke") for _ in range(1 + _ROUNDS)][1:]
    yield row("smoke of all five by plain behave, s", [run.seconds for run in runs])
    yield from profile(runs)


def whole(name: str) -> Iterator[str]:
    """Time all scenarios of an example system, and yield table rows."""
    up("--system", name)
    run = timed(HOLDFAST, "test", profile=name)
    yield row(f"{name}, whole: {run.scenarios} scenarios, min", [run.seconds / 60])
    yield from profile([run])


ROWS: dict[str, Callable[[], Iterator[str]]] = {
    **{benchmark.__name__: benchmark for benchmark in (killed, website, postgres, shop_smoke, smoke)},
    **{name: lambda name=name: whole(name) for name in SYSTEMS},
}

if __name__ == "__main__":
    if unknown := [name for name in sys.argv[1:] if name not in ROWS]:
        sys.exit(f"There is no row {unknown[0]}. Choose from: {' '.join(ROWS)}")
    os.environ["HOLDFAST_PLATFORM"] = "embedded"
    for chosen in sys.argv[1:] or ROWS:
        for line in ROWS[chosen]():
            print(line, flush=True)  # noqa: T201
