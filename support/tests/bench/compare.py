"""Compares two commits in alternating runs: `python -m support.tests.bench.compare --help`."""

from __future__ import annotations

import argparse
import os
import shutil
import subprocess
import tempfile
from collections import defaultdict
from collections.abc import Iterator, Sequence
from contextlib import nullcontext
from dataclasses import dataclass
from pathlib import Path
from statistics import median

from holdfast.base.paths import workspace_dir
from holdfast_lab import commands, kubectl
from support.tests.bench import host_cpu, rival
from support.tests.bench.timed import Timed, timed

_HOLDFAST_IN_CLONE = (".ci/uv", "run", "--no-dev", "holdfast")
_CPU_MODES = {"full": nullcontext, "half": host_cpu.halved}

Figures = dict[str, float]


@dataclass(frozen=True)
class Clone:
    """A clone at one commit, with caches of its own."""

    commit: str
    folder: Path

    @property
    def workspace(self) -> Path:
        return self.folder / "clone"

    def check_out(self) -> None:
        shutil.rmtree(self.workspace, ignore_errors=True)
        subprocess.run(["git", "clone", "--quiet", "--no-checkout", workspace_dir(), self.workspace], check=True)
        subprocess.run(["git", "checkout", "--quiet", self.commit], cwd=self.workspace, check=True)

    def activate(self) -> None:
        """Point all later commands at this clone's caches and cluster state."""
        os.environ["XDG_CACHE_HOME"] = str(self.folder / "cache")
        os.environ["npm_config_cache"] = str(self.folder / "cache" / "npm")  # noqa: SIM112 (npm's own spelling)
        os.environ["HOLDFAST_STATE"] = str(self.folder / "state")

    def run(self, *arguments: str) -> None:
        subprocess.run([*_HOLDFAST_IN_CLONE, *arguments], cwd=self.workspace, check=True, stdout=subprocess.DEVNULL)

    def time_installed(self, *arguments: str, profile: str) -> Timed:
        """Time the clone's `holdfast` program without uv's own start-up."""
        return timed(".venv/bin/holdfast", *arguments, profile=profile, workspace=self.workspace)


def first_run(clone: Clone, cpu_modes: Sequence[str]) -> Figures:
    """Time the README's first command on a fresh clone with empty caches. The host's Debian packages stay installed."""
    figures = {}
    for mode in cpu_modes:
        clone.run("down", "--purge")
        shutil.rmtree(clone.folder / "cache")
        clone.check_out()
        with _CPU_MODES[mode]():
            run = timed(*_HOLDFAST_IN_CLONE, "test", "--tags", "@smoke", workspace=clone.workspace)
        if _has_passed(run):
            figures[f"{mode} CPU: command to report, s"] = run.seconds
            figures[f"{mode} CPU: CPU seconds"] = run.cpu_seconds
    return figures


def killed(clone: Clone, cpu_modes: Sequence[str]) -> Figures:
    """Time the scenario that kills the PostgreSQL primary, and Chaos Toolkit's experiment, on a new cluster."""
    clone.run("up", "--with", "patroni")
    clone.time_installed("test", "--tags", "@smoke", profile="patroni")  # installs the observer and the renderer
    platform = commands.local_platform()
    kubectl_command = f"{kubectl.program(platform)} --kubeconfig {platform.kubeconfig}"
    figures = {}
    for mode in cpu_modes:
        with _CPU_MODES[mode]():
            rival.wait_until_all_ready()
            _, until_replicas_stream = rival.chaos_toolkit(kubectl_command)
            rival.wait_until_all_ready()
            run = clone.time_installed("test", "--name", "primary database is killed", profile="patroni")
        if _has_passed(run):
            outage = run.failures[0].outage
            figures[f"{mode} CPU: CPU seconds"] = run.cpu_seconds
            figures[f"{mode} CPU: command to first step, s"] = run.to_first_step
            figures[f"{mode} CPU: command to verdict, s"] = run.to_verdict
            figures[f"{mode} CPU: Chaos Toolkit until the replicas stream, s"] = until_replicas_stream
            figures[f"{mode} CPU: holdfast divided by Chaos Toolkit"] = run.to_verdict / until_replicas_stream
            figures[f"{mode} CPU: uncertainty of the measured outage, ms"] = 1000 * (outage.most - outage.least)
    return figures


_BENCHMARKS = {"first_run": first_run, "killed": killed}


def _has_passed(run: Timed) -> bool:
    """Return whether a run has passed, and print why if it has not."""
    if run.exit_code:
        print(f"Left out: a run that exited with code {run.exit_code}.", *run.red, sep="\n", flush=True)  # noqa: T201
    return not run.exit_code


def _table(old: Clone, new: Clone, samples: dict[Clone, dict[str, list[float]]]) -> Iterator[str]:
    """Yield a Markdown table with the median and range of each figure, and the ratio of the medians."""
    yield f"| measurement | {old.commit} | {new.commit} | ratio |"
    yield "|---|---|---|---|"
    for name in dict.fromkeys([*samples[old], *samples[new]]):
        before, after = samples[old][name], samples[new][name]
        ratio = f"{median(after) / median(before):.2f}" if before and after else ""
        yield f"| {name} | {_summary(before)} | {_summary(after)} | {ratio} |"


def _summary(values: Sequence[float]) -> str:
    if not values:
        return "no run passed"
    return f"{median(values):.1f} ({min(values):.1f} to {max(values):.1f}, n={len(values)})"


def _parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description="Compares two commits in alternating runs. It needs root, and no embedded cluster may exist."
    )
    parser.add_argument("benchmark", choices=_BENCHMARKS)
    parser.add_argument("old", help="the commit to compare with")
    parser.add_argument("new", nargs="?", default="HEAD", help="the commit to measure (default: HEAD)")
    parser.add_argument("--rounds", type=int, default=3, help="how often each commit runs (default: 3)")
    parser.add_argument(
        "--cpu",
        nargs="+",
        choices=_CPU_MODES,
        default=[*_CPU_MODES],
        help="run with the full CPU, half of it, or both (default)",
    )
    return parser.parse_args()


def main() -> None:
    options = _parse_arguments()
    os.environ["HOLDFAST_PLATFORM"] = "embedded"
    for name in ("HOLDFAST_CACHE", "HOLDFAST_PROFILE", "UV_CACHE_DIR", "VIRTUAL_ENV"):
        os.environ.pop(name, None)
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)  # otherwise every start would compile holdfast's own code
    root = Path(tempfile.gettempdir(), "holdfast-bench")  # the caches stay here for the next comparison
    old, new = (Clone(_short_hash(getattr(options, side)), root / side) for side in ("old", "new"))
    samples: dict[Clone, dict[str, list[float]]] = {old: defaultdict(list), new: defaultdict(list)}
    for clone in samples:
        clone.check_out()
    for round_number in range(options.rounds):
        for clone in (new, old) if round_number % 2 else (old, new):
            clone.activate()
            try:
                figures = _BENCHMARKS[options.benchmark](clone, options.cpu)
            finally:
                clone.run("down")
            for name, value in figures.items():
                samples[clone][name].append(value)
                print(f"{clone.commit}  {name}: {value:.1f}", flush=True)  # noqa: T201
    print("", *_table(old, new, samples), sep="\n")  # noqa: T201


def _short_hash(revision: str) -> str:
    command = ["git", "rev-parse", "--short", "--verify", revision]
    return subprocess.run(command, cwd=workspace_dir(), check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


if __name__ == "__main__":
    main()
