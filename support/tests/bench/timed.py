"""Times one command as a whole process, and says from its results where the time went."""

from __future__ import annotations

import os
import re
import subprocess
import sys
import tempfile
import time
from collections import Counter
from dataclasses import dataclass
from pathlib import Path

from holdfast.base.paths import workspace_dir
from holdfast.report.folders import RUN_DIR_VARIABLE
from holdfast.report.outages import Failure, read_failures
from holdfast.report.verdict import last_told

HOLDFAST, BEHAVE = (str(Path(sys.executable).with_name(name)) for name in ("holdfast", "behave"))


@dataclass(frozen=True)
class Timed:
    seconds: float
    to_verdict: float  # seconds until it was printed; the report follows
    busy: float  # share of the host's CPU time that was not idle
    scenarios: int  # that ran
    red: list[str]
    phases: Counter[str]  # seconds by sentence, and around the steps; scenarios that overlap count twice
    failures: list[Failure]


def timed(*command: str, profile: str = "") -> Timed:
    """Runs `holdfast test` or `behave`, and keeps what it printed. Ends the benchmark when it has run no scenario."""
    (kept := Path(tempfile.gettempdir(), "holdfast-bench")).mkdir(exist_ok=True)
    folder = Path(tempfile.mkdtemp(prefix=f"{time.strftime('%H%M%S')}-{profile}-", dir=kept))
    variables = {**os.environ, RUN_DIR_VARIABLE: str(folder / "run"), "HOLDFAST_PROFILE": profile}
    log, results = folder / "output.log", folder / "run" / "results"
    begun, idle, judged = time.time(), _idle_s(), 0.0
    piped = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
    with (
        log.open("w", buffering=1) as output,
        subprocess.Popen(command, cwd=workspace_dir(), env=variables, **piped) as process,
    ):
        for line in process.stdout:
            output.write(f"{time.time() - begun:6.1f} {line}")
            if line.startswith("... building the report"):
                judged = time.time()
    over = time.time()
    busy = 1 - (_idle_s() - idle) / (over - begun)
    ran = [one for one in last_told(results) if one["status"] != "skipped" and "steps" in one]
    if not ran:
        sys.exit(f"{' '.join(command)} ran no scenario: see {log}")
    phases = Counter({"start": min(one["start"] for one in ran) / 1000 - begun})
    phases["report and exit"] = over - max(one["stop"] for one in ran) / 1000
    for one in ran:
        steps = [step for step in one["steps"] if step["status"] != "skipped"]
        for step in steps:
            phases[re.sub(r"\d+", "N", step["name"].partition(" ")[2])] += _length(step)
        phases["recovery check and clean-up"] += _length(one) - sum(map(_length, steps))
    red = [f"{one['name']}: {one['statusDetails']['message']} ({log})" for one in ran if one["status"] != "passed"]
    return Timed(over - begun, (judged or over) - begun, busy, len(ran), red, phases, read_failures(results))


def _idle_s() -> float:
    """Since the host's boot, for one core."""
    return float(Path("/proc/uptime").read_text().split()[1]) / os.cpu_count()


def _length(told: dict) -> float:
    return (told["stop"] - told["start"]) / 1000
