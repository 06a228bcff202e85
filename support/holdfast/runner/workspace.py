"""behave in a workspace: which project and features a path means, and which settings apply."""

from __future__ import annotations

import contextlib
import inspect
import os
import re
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

from behave.configuration import config_filenames, load_configuration, setup_parser
from behave.runner import Runner
from behave.runner_util import FeatureListParser

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import feature_dirs, is_own, shipped_dir, shipped_features, workspace_dir
from holdfast.profiles import load_profile, profile_names

RUNNER_CLASS = "holdfast.runner.runner:HoldfastRunner"
RUNNER = f"--runner={RUNNER_CLASS}"
FORMATTER = "holdfast.report.formatter:HoldfastFormatter"
CONSOLE = "holdfast.runner.console.formatter:ConsoleFormatter"
HOOKS_MODULE = "holdfast.runner.hooks"
# The defaults of `holdfast test` where a team's own behave configuration does not set them.
_DEFAULT_OPTIONS = {
    "show_skipped": "--no-skipped",
    "junit_directory": "--junit-directory=reports/latest",
    "logging_level": "--logging-level=WARNING",
}
_OUTPUT_OPTIONS = ("--junit-directory", "--outfile", "-o")


def missing_options(config: Any) -> list[str]:
    """Return the options that stand in for the behave.ini of `holdfast init`, in a workspace without it."""
    if any(name.endswith(":HoldfastFormatter") for name in config.format or ()):
        return []
    configured: dict[str, Any] = {}
    with contextlib.chdir(workspace_dir()):
        load_configuration(configured)
    options = [RUNNER, f"--format={FORMATTER}", "--outfile=reports/results"]
    options += [option for name, option in _DEFAULT_OPTIONS.items() if name not in configured]
    if (config.format or []) == configured.get("format", []):  # the command line names no formatter
        options.append(f"--format={configured.get('default_format', CONSOLE)}")
    return options


def configuration_files(folder: Path) -> list[Path]:
    """Return the files in a folder that configure behave, lowest priority first."""
    with contextlib.chdir(folder):
        files = [folder / name for name in config_filenames() if not os.path.isabs(name)]  # not the home folder's
    return [file for file in files if re.search(rb"\[(tool\.)?behave", file.read_bytes())]


def homes() -> list[Path]:
    """Where a workspace may keep environment.py and steps/, in behave's order."""
    return [workspace_dir() / "features", workspace_dir()]


def find_project(paths: Sequence[str], steps: str = "steps", environment: str = "environment.py") -> Path | None:
    """Return the nearest folder with steps or hooks above the first path, as behave looks for it."""
    first = paths[0] if paths else str(workspace_dir() / "features")
    if first.startswith("@"):
        listed = FeatureListParser.parse_file(first[1:]) if os.path.isfile(first[1:]) else []
        first = listed[0].filename if listed else first[1:]
    start = Path(first).resolve()
    for folder in (start, *start.parents):
        if (folder / steps).is_dir() or (folder / environment).is_file():
            return folder
    return None


def other_project(config: Any) -> Path | None:
    """Return the behave project of the selected features, such as tests/features, if it is not one of `homes`."""
    folder = find_project(config.paths, config.steps_dir, config.environment_file)
    return None if folder in (*homes(), shipped_dir(), *workspace_dir().parents) else folder


def imports_hooks(environment_file: Path) -> bool:
    """Return whether an environment.py imports all of holdfast's hooks, without running it."""
    text = environment_file.read_text(encoding="utf-8", errors="replace") if environment_file.is_file() else ""
    return re.search(r"^\s*from holdfast\.runner\.hooks import \*", text, re.MULTILINE) is not None


def places(paths: Sequence[str], say: Callable[[str], object] = lambda _: None) -> list[str]:
    """What behave's paths mean: each is the workspace's if it exists there, else the shipped one.

    No path at all stands for the workspace's features and the shipped ones that the profiles promise.
    """
    if not paths:
        promised = sorted({folder for name in profile_names() for folder in load_profile(name).promises})
        folders = promised if profile_names() else [""]  # without a profile, the cluster decides what is tested
        shipped = [home / folder for home in shipped_features() for folder in folders]
        return [str(one) for one in (*shipped, *filter(is_own, feature_dirs())) if one.is_dir()]
    found = []
    for path in paths:
        top, *below = Path(path).parts or (".",)
        candidates = [str(home.joinpath(*below)) for home in shipped_features() if top == "features"]
        there = [one for one in candidates if os.path.exists(_file(one))]
        if not os.path.exists(_file(path)):
            found += there or [path]
            continue
        found.append(path)
        if there and is_own(_file(path)):
            say(f"{path} is the workspace's own. The shipped one is left out: {there[0]}\n")
    return found


def shown(location: Any) -> str:
    """A scenario's place as `places` takes it: a shipped one as features/..., wherever holdfast is installed."""
    file = Path(os.path.abspath(location.filename))
    for home in (one for one in shipped_features() if file.is_relative_to(one)):
        short = Path("features", file.relative_to(home))
        if not short.exists():
            return f"{short}:{location.line}"
    return str(location)


def has_console(config: Any) -> bool:
    """Whether behave shows holdfast's console with these settings."""
    named = config.format or []
    return CONSOLE in named or (config.default_format == CONSOLE and named == (config.defaults.get("format") or []))


def from_here(arguments: Sequence[str]) -> Iterator[str]:
    """The arguments for a behave that runs in the workspace, with paths as they are meant in the current folder."""
    paths = setup_parser().parse_known_args(arguments)[0].paths if Path.cwd() != workspace_dir() else []
    for before, word in zip(["", *arguments], arguments, strict=False):
        option, equals, value = word.partition("=")
        if (before in _OUTPUT_OPTIONS and word != "-") or (word in paths and os.path.exists(_file(word))):
            yield os.path.abspath(word)
        elif word in paths and word.startswith("@") and os.path.isfile(word[1:]):
            yield f"@{os.path.abspath(word[1:])}"
        elif equals and option in _OUTPUT_OPTIONS and value != "-":
            yield f"{option}={os.path.abspath(value)}"
        else:
            yield word


def _file(path: str) -> str:
    return path.partition(":")[0]  # a line number may follow


def refuse_foreign_start(runner: object, home: Path) -> None:
    """Raise Refusal if the project in the folder `home` would run without holdfast's checks, or in no workspace."""
    if not home.resolve().is_relative_to(workspace_dir()):
        if (home / "support/holdfast").is_dir():
            problem = f"This behave belongs to another checkout, {workspace_dir()}."
            remedy = f"Remove {home / '.venv'} if it is a copy, and run `.ci/uv sync` there."
        else:
            problem = f"{home} uses holdfast's hooks, but is outside the workspace {workspace_dir()}."
            remedy = "Run `holdfast init` in that project's root folder, and start behave there."
        raise Refusal(problem, remedy, ExitCode.USAGE)
    if getattr(runner, "uses_holdfast", False):
        return
    runner_class = runner.__class__  # not type(): behave's context holds a proxy
    if runner_class is Runner:
        problem = "behave's default runner would skip holdfast's safety checks."
        remedy = f"Run behave in {workspace_dir()} with {RUNNER}, or use `holdfast test`."
    elif hasattr(runner, "uses_holdfast"):
        problem = f"{home / 'environment.py'} lacks the import that switches on holdfast's safety checks."
        remedy = f"Add this line at its top: from {HOOKS_MODULE} import *"
    else:
        problem = f"{inspect.getfile(runner_class)}: {runner_class.__name__} would skip holdfast's safety checks."
        remedy = f"Derive it from {RUNNER_CLASS}."
    raise Refusal(problem, remedy, ExitCode.USAGE)
