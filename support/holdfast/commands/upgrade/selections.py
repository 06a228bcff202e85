"""Lists the shipped faults that each --name in a team's scripts and CI jobs selects today.

It does not say which of them are new to a job, because each earlier release had its own rule for --name.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from holdfast.base.feature_files import features_that_may_run
from holdfast.base.paths import is_user_feature, system_of, workspace_dir
from holdfast.language.vocabulary import load_valid_profiles
from holdfast.migrations import titles
from holdfast.profiles import profile_names
from holdfast.report.scenario_ids import bare_name_of
from holdfast.runner.order import injects_faults
from holdfast.runner.reading.names import extra_patterns, faults_of, matches
from holdfast.runner.workspace import display_location

_SCRIPTS = ("*.sh", "*.y*ml", "Makefile", "Jenkinsfile", "*/*.sh", ".*/*.y*ml", ".github/workflows/*.y*ml")
_NAME_OPTION = re.compile(r"""(?:--name[ =]|\s-n )[\s\\]*(?:"([^"]+)"|'([^']+)'|([^\s"']+))""")
_TEST_COMMAND = re.compile(
    r"""
    (?: holdfast\s+test\b | \bbehave\b | ^[ \t]*(?P<ci_input>args|arguments): )
    # The arguments end with the line, or at a shell operator outside of quotes and substitutions.
    (?: "[^"\n]*" | '[^'\n]*' | \$\([^)\n]*\) | \$\{[^}\n]*\} | \\\n | >& | [^|;&\n] )*
    """,
    re.MULTILINE | re.VERBOSE,
)
_COMMENT_LINE = re.compile(r"^[ \t]*#.*", re.MULTILINE)
_VARIABLE = re.compile(r"\$[\w{(]")


def check_name_options(folder: Path) -> Iterator[tuple[str, bool]]:
    """Yield a remark for each --name in the scripts of a folder, and whether the user has to act."""
    promised = _promised_folders() if folder.resolve().is_relative_to(workspace_dir().resolve()) else []
    files = sorted({file for pattern in _SCRIPTS for file in folder.glob(pattern) if file.is_file()})
    for file in files:
        script = _COMMENT_LINE.sub("", file.read_text("utf-8", errors="replace"))
        folders = [] if "profile" in script.lower() else promised  # it may choose a profile with other promises
        for line, name in _find_names(script):
            remark, needs_action = _describe(name, folders, has_paths="features" in script)
            yield f'{os.path.relpath(file)}:{line}: --name "{name}" {remark}', needs_action


def _promised_folders() -> list[str]:
    """Return the feature folders that the selected profiles run, or none if that is not known."""
    names = profile_names()
    profiles = load_valid_profiles(names)
    if len(profiles) < len(names):
        return []
    return sorted({folder for profile in profiles.values() for folder in profile.promises})


def _find_names(script: str) -> Iterator[tuple[int, str]]:
    """Yield the line and the value of each --name of a command that runs scenarios."""
    for command in _TEST_COMMAND.finditer(script):
        if command["ci_input"] and "holdfast" not in script.lower():
            continue
        for option in _NAME_OPTION.finditer(script, *command.span()):
            yield script.count("\n", 0, option.end()) + 1, next(filter(None, option.groups()))


def _describe(name: str, folders: Sequence[str], *, has_paths: bool) -> tuple[str, bool]:
    """Return what a value selects in these shipped folders (all, if there are none), and whether that is nothing."""
    if _VARIABLE.search(name):
        return "has a variable, so it was not checked. See what it selects with `holdfast test --dry-run`.", False
    try:
        re.compile(name)
    except re.error:
        name = re.escape(name)
    features = [
        feature
        for file, feature in features_that_may_run()
        if not folders or is_user_feature(file) or system_of(str(file)) in folders
    ]
    patterns = [name, *extra_patterns([name], features)]
    is_any_selected = False
    fault_lines, lost_lines = [], []
    for feature in features:
        for scenario in feature.walk_scenarios():
            # Paths can leave out every title that matches. The steps of faults then count instead.
            is_selected = any(re.search(pattern, scenario.name) for pattern in patterns) or (
                has_paths and matches(name, faults_of(scenario))
            )
            is_any_selected |= is_selected
            if is_user_feature(feature.absolute_path):
                continue
            if is_selected and injects_faults(scenario):
                fault_lines.append(f"\n    fault: {_place_and_title(scenario)}")
            elif not is_selected and matches(name, _former_titles(scenario)):
                lost_lines.append(f"\n    renamed, no longer matches: {_place_and_title(scenario)}")
    scope = f" with a profile that promises {', '.join(folders)}" if folders else ""
    if not is_any_selected:
        summary = f"selects nothing{scope}. Change it to words of today's titles."
    elif fault_lines:
        summary = f"can select these shipped faults{scope}. Any of them may be new to this job."
    else:
        summary = f"selects no shipped fault{scope}."
    return "".join([summary, *fault_lines, *lost_lines]), not is_any_selected


def _place_and_title(scenario: Any) -> str:
    return f"{display_location(scenario.location)}: {bare_name_of(scenario)}"


def _former_titles(scenario: Any) -> list[str]:
    key = system_of(scenario.feature.absolute_path), bare_name_of(scenario)
    return [former for folder, former, title in titles.renamed_scenarios() if (folder, title) == key]
