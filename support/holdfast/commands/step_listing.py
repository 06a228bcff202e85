"""Runs `holdfast steps` as a dry run of behave, so that the team's own steps are loaded as in a real run."""

from __future__ import annotations

import contextlib
import os
import sys
from pathlib import Path
from typing import NoReturn

from holdfast.base.paths import feature_dirs, shipped_dir, workspace_dir
from holdfast.commands.test.behave_process import become_behave
from holdfast.profiles import known_profiles, load_profile, profile_names
from holdfast.profiles.systems import SYSTEMS
from holdfast.runner import workspace
from holdfast.runner.reading import behave_settings

TYPICAL_PROFILE = str(Path(__file__).with_name("typical_profile.yaml"))


def print_overview(search_text: str) -> NoReturn:
    """Print the steps that fit the profile, or the example system named by `search_text`, and exit."""
    profiles = profile_names()
    if search_text in known_profiles():
        profiles, search_text = [search_text], ""
    elif not profiles:
        profiles = [TYPICAL_PROFILE]
        sys.stdout.write("There is no profile here, so these steps are for a website with a database and a cache.\n")
        sys.stdout.write(f"For an example system, add its name: {', '.join(known_profiles())}.\n\n")
    arguments = ["-D", f"about={search_text}"]
    if workspace_dir() == shipped_dir():  # a dry run in the clone would load every example system
        for name in profiles:
            folders = [shipped_dir() / "features" / folder for folder in load_profile(name).promises]
            arguments += [str(folder) for folder in folders if folder.is_dir()]
    _dry_run("holdfast.commands.step_overview:StepOverview", arguments, profiles)


def print_catalogue(search_text: str) -> NoReturn:
    """Print the matching step definitions with their patterns, functions and words, and exit."""
    profiles = profile_names()
    if not search_text and len(profiles) == 1 and profiles[0] in SYSTEMS:
        search_text = profiles[0]
    arguments = ["-D", f"about={search_text}"]
    if workspace_dir() == shipped_dir() or search_text in SYSTEMS:
        arguments += [*map(str, feature_dirs()), "-D", "everything"]
    _dry_run("holdfast.commands.step_catalogue:StepCatalogue", arguments, profiles)


def _dry_run(formatter: str, arguments: list[str], profiles: list[str]) -> NoReturn:
    """Run behave with this formatter and these profiles, and exit with its code."""
    with contextlib.chdir(workspace_dir()):
        behave_settings.require_valid()
    options = ["--dry-run", "--format", formatter, "--no-summary", "--no-snippets", "--no-source", workspace.RUNNER]
    os.environ["HOLDFAST_PROFILE"] = ",".join(profiles)
    become_behave([*options, *arguments])
