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
from holdfast.facts.folders import RUN_DIR_VARIABLE
from holdfast.report.outages import FaultOutage, read_fault_outages
from holdfast.report.verdict import read_raw_results
from support.tests.bench import host_cpu

HOLDFAST, BEHAVE = (str(Path(sys.executable).with_name(name)) for name in ("holdfast", "behave"))


@dataclass(frozen=True)
class Timed:
    exit_code: int
    seconds: float
    to_first_step: float
    to_verdict: float  # seconds until it was printed; the report follows
    cpu_seconds: float  # of the whole host, including the cluster
    busy: float  # share of the host's CPU time that was not idle
    scenarios: int  # that ran
    red: list[str]
    phases: Counter[str]  # seconds by sentence, and around the steps; scenarios that overlap count twice
    failures: list[FaultOutage]


def timed(*command: str, profile: str = "", workspace: Path | None = None) -> Timed:
    """Runs `holdfast test` or `behave`, and keeps what it printed. Ends the benchmark when it has run no scenario."""
    (output_root := Path(tempfile.gettempdir(), "holdfast-bench")).mkdir(exist_ok=True)
    folder = Path(tempfile.mkdtemp(prefix=f"{time.strftime('%H%M%S')}-{profile}-", dir=output_root))
    variables = {**os.environ, RUN_DIR_VARIABLE: str(folder / "run"), "HOLDFAST_PROFILE": profile}
    log, results = folder / "output.log", folder / "run" / "results"
    started, idle, verdict_at = time.time(), _idle_s(), 0.0
    cpu_before = host_cpu.used_seconds()
    piped = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
    with (
        log.open("w", buffering=1) as output,
        subprocess.Popen(command, cwd=workspace or workspace_dir(), env=variables, **piped) as process,
    ):
        for line in process.stdout:
            output.write(f"{time.time() - started:6.1f} {line}")
            if line.startswith("... building the report"):
                verdict_at = time.time()
    finished = time.time()
    cpu_seconds = host_cpu.used_seconds() - cpu_before
    busy = 1 - (_idle_s() - idle) / (finished - started)
    ran = [result for result in read_raw_results(results) if result["status"] != "skipped" and "steps" in result]
    if not ran:
        sys.exit(f"{' '.join(command)} ran no scenario: see {log}")
    phases = Counter({"start": min(result["start"] for result in ran) / 1000 - started})
    phases["report and exit"] = finished - max(result["stop"] for result in ran) / 1000
    for result in ran:
        steps = [step for step in result["steps"] if step["status"] != "skipped"]
        for step in steps:
            phases[re.sub(r"\d+", "N", step["name"].partition(" ")[2])] += _duration_s(step)
        phases["recovery check and clean-up"] += _duration_s(result) - sum(map(_duration_s, steps))
    failed = [
        f"{result['name']}: {result['statusDetails']['message']} ({log})"
        for result in ran
        if result["status"] != "passed"
    ]
    first_step_at = min(result["steps"][0]["start"] for result in ran) / 1000
    return Timed(
        exit_code=process.returncode,
        seconds=finished - started,
        to_first_step=first_step_at - started,
        to_verdict=(verdict_at or finished) - started,
        cpu_seconds=cpu_seconds,
        busy=busy,
        scenarios=len(ran),
        red=failed,
        phases=phases,
        failures=read_fault_outages(results),
    )


def _idle_s() -> float:
    """Return the idle seconds per core since the host booted."""
    return float(Path("/proc/uptime").read_text().split()[1]) / os.cpu_count()


def _duration_s(result: dict) -> float:
    return (result["stop"] - result["start"]) / 1000
