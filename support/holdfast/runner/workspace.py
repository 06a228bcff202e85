"""Resolves behave's paths and settings in a team's workspace."""

from __future__ import annotations

import contextlib
import inspect
import os
import re
from collections.abc import Callable, Iterator, Sequence
from itertools import product
from pathlib import Path
from typing import Any

from behave.configuration import config_filenames, load_configuration, setup_parser
from behave.runner import Runner
from behave.runner_util import FeatureListParser

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import feature_dirs, is_user_feature, package_dir, shipped_dir, shipped_features, workspace_dir
from holdfast.facts.folders import watch_features_dir
from holdfast.profiles import load_profile, profile_names

RUNNER_CLASS = "holdfast.runner.runner:HoldfastRunner"
_WATCH_PROJECT = package_dir() / "commands/watch/project"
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


def project_folders() -> list[Path]:
    """Return the folders in which a workspace may keep environment.py and steps/, in behave's search order."""
    return [workspace_dir() / "features", workspace_dir()]


def find_project(paths: Sequence[str], steps: str = "steps", environment: str = "environment.py") -> Path | None:
    """Return the nearest folder with steps or hooks above the first path, as behave looks for it."""
    first = paths[0] if paths else str(workspace_dir() / "features")
    if first.startswith("@"):
        listed = FeatureListParser.parse_file(first[1:]) if os.path.isfile(first[1:]) else []
        first = listed[0].filename if listed else first[1:]
    start = Path(first).resolve()
    if start.is_relative_to(watch_features_dir().resolve()):
        return _WATCH_PROJECT
    for folder in (start, *start.parents):
        if (folder / steps).is_dir() or (folder / environment).is_file():
            return folder
    return None


def other_project(config: Any) -> Path | None:
    """Return the behave project of the selected features, such as tests/features, or None if it is the workspace."""
    folder = find_project(config.paths, config.steps_dir, config.environment_file)
    return None if folder in (*project_folders(), shipped_dir(), *workspace_dir().parents) else folder


def imports_hooks(environment_file: Path) -> bool:
    """Return whether an environment.py imports all of holdfast's hooks, without running it."""
    text = environment_file.read_text(encoding="utf-8", errors="replace") if environment_file.is_file() else ""
    return re.search(r"^\s*from holdfast\.runner\.hooks import \*", text, re.MULTILINE) is not None


def resolve_feature_paths(paths: Sequence[str], write: Callable[[str], object] = lambda _: None) -> list[str]:
    """Resolve feature paths: each means the workspace's file or folder if that exists, and else the shipped one.

    Without paths, return the workspace's features and the shipped folders that the profiles list under `promises`.
    """
    if not paths:
        promised: set[str] = set()
        for name in profile_names():
            promised.update(load_profile(name).promises)
        # Without a profile, the cluster decides what is tested.
        folders = sorted(promised) if profile_names() else [""]
        shipped = [root / folder for root, folder in product(shipped_features(), folders)]
        return [
            str(candidate) for candidate in (*shipped, *filter(is_user_feature, feature_dirs())) if candidate.is_dir()
        ]
    resolved = []
    for path in paths:
        top, *below = Path(path).parts or (".",)
        candidates = [str(root.joinpath(*below)) for root in shipped_features() if top == "features"]
        shipped_matches = [candidate for candidate in candidates if os.path.exists(_strip_line_number(candidate))]
        if not os.path.exists(_strip_line_number(path)):
            resolved += shipped_matches or [path]
            continue
        resolved.append(path)
        if shipped_matches and is_user_feature(_strip_line_number(path)):
            write(f"Using {path} from your workspace. The shipped one is left out: {shipped_matches[0]}\n")
    return resolved


def display_location(location: Any) -> str:
    """Return a scenario's `file:line` as the command line accepts it. A shipped file is shown as features/..."""
    file = Path(os.path.abspath(location.filename))
    for root in (folder for folder in shipped_features() if file.is_relative_to(folder)):
        short = Path("features", file.relative_to(root))
        if not short.exists():
            return f"{short}:{location.line}"
    return str(location)


def has_console(config: Any) -> bool:
    """Return whether this behave configuration uses holdfast's console formatter."""
    formats = config.format or []
    return CONSOLE in formats or (config.default_format == CONSOLE and formats == (config.defaults.get("format") or []))


def with_absolute_paths(arguments: Sequence[str]) -> Iterator[str]:
    """Yield the arguments with their paths made absolute, because behave runs in the workspace, not here."""
    paths = setup_parser().parse_known_args(arguments)[0].paths if Path.cwd() != workspace_dir() else []
    for previous, argument in zip(["", *arguments], arguments, strict=False):
        option, equals, value = argument.partition("=")
        if (previous in _OUTPUT_OPTIONS and argument != "-") or (
            argument in paths and os.path.exists(_strip_line_number(argument))
        ):
            yield os.path.abspath(argument)
        elif argument in paths and argument.startswith("@") and os.path.isfile(argument[1:]):
            yield f"@{os.path.abspath(argument[1:])}"
        elif equals and option in _OUTPUT_OPTIONS and value != "-":
            yield f"{option}={os.path.abspath(value)}"
        else:
            yield argument


def _strip_line_number(path: str) -> str:
    """Return the file of a path such as `a.feature:12`."""
    return path.partition(":")[0]


def require_holdfast_runner(runner: object, home: Path) -> None:
    """Raise Refusal if the project in the folder `home` would run without holdfast's checks, or in no workspace."""
    if home != _WATCH_PROJECT and not home.resolve().is_relative_to(workspace_dir()):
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
