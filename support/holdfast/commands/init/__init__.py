"""`holdfast init`: creates a workspace in the current folder from `template/`, and keeps the user's files."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from os.path import lexists
from pathlib import Path

import yaml

from holdfast.base.errors import Refusal
from holdfast.base.paths import PROFILE_FILE
from holdfast.clusters.choice import wanted_platform
from holdfast.clusters.existing import EXISTING
from holdfast.commands.init import behave_project, editors
from holdfast.migrations.profiles import is_former_template
from holdfast.observer import distributions
from holdfast.profiles.stores import KINDS
lazy from holdfast.journeys.drafting.merging import merge_into_profile
lazy from holdfast.journeys.drafting.openapi import from_openapi
lazy from holdfast.journeys.drafting.recording import from_curl, from_har
lazy from holdfast.journeys.drafting.writer import DraftedProfile

_TEMPLATE = Path(__file__).with_name("template")
_JOURNEY_FEATURE = "features/journey.feature"
_REPORTS_GITIGNORE = "results/\nruns/\nlatest/\nproofs/\nhistory.jsonl\n.lock\n.unfinished\n"


def init(
    discover_profile: Callable[[], str] | None,
    openapi: str | None = None,
    *,
    har: str | None = None,
    curl: str | None = None,
    with_editors: bool = False,
) -> Iterator[str]:
    """Create the missing workspace files, and yield the lines to print.

    `discover_profile` returns a profile that is generated from the cluster. Actions drafted from the file `openapi`,
    `har` or `curl` become the profile, or are written to a separate file if there already is one. A draft from `har` or
    `curl` is merged into a discovered profile where possible. `with_editors` adds the files in .vscode/.
    """
    settings = behave_project.behave_settings()
    project = behave_project.configured_project(settings)
    kind, draft = _read_draft(openapi, har, curl)  # first: if it fails, nothing is written
    names = [PROFILE_FILE, "environment.py", "behave.ini", "features/example.feature", "steps/example_steps.py"]
    files = {name: (_TEMPLATE / name).read_text(encoding="utf-8") for name in names}
    files["reports/.gitignore"] = _REPORTS_GITIGNORE
    profile = Path(PROFILE_FILE)
    may_write_profile = not profile.exists() or _is_unchanged_template(profile)
    if discover_profile and may_write_profile:
        files[PROFILE_FILE] = discover_profile()  # first: if it fails, nothing is written
        profile.unlink(missing_ok=True)  # our own template, unchanged
    elif discover_profile:
        yield f"{PROFILE_FILE} exists, so no profile was generated. For a new one, move that file away."
    messages = [*draft.messages, *draft.standalone_messages] if draft else []
    if draft and may_write_profile and not discover_profile:
        files[PROFILE_FILE] = draft.profile
        profile.unlink(missing_ok=True)
    elif (
        draft
        and may_write_profile
        and kind != "openapi"
        and (merged := merge_into_profile(files[PROFILE_FILE], draft.site))
    ):
        files[PROFILE_FILE] = merged.profile
        if merged.feature:
            files[_JOURNEY_FEATURE] = merged.feature
        messages = [*draft.messages, f"Added the actions to the discovered website at {merged.url}."]
    elif draft:
        draft_file = _draft_file_name(kind, draft.profile)
        files[draft_file] = draft.profile
        wanted = "the `actions` that you need" if kind == "openapi" else "`journey` and `actions`"
        messages.append(f"Copy {wanted} from {draft_file} into your website's entry in {PROFILE_FILE}.")
    if project or any(Path("features").rglob("*.feature")):
        del files["features/example.feature"], files["steps/example_steps.py"]
    if project:
        del files["environment.py"]
    elif Path("features/environment.py").exists():
        del files["environment.py"]
        yield "kept    features/environment.py; its hooks run in addition to holdfast's"
    elif Path("features/steps").is_dir() and not Path("environment.py").exists():
        # behave looks for the hooks beside the steps.
        files["features/environment.py"] = files.pop("environment.py")
    if settings:  # a new behave.ini would silently override them
        del files["behave.ini"]
        yield from behave_project.advice(settings)
    if Path("reports/results").exists():
        yield "warning: plain `behave` replaces the Allure results in reports/results on every run."
    for name, text in files.items():
        Path(name).parent.mkdir(exist_ok=True)
        try:
            with open(name, "x", encoding="utf-8") as file:
                file.write(text)
            yield f"created {name}"
        except FileExistsError:
            yield f"kept    {name}"
    if with_editors:
        try:
            yield from editors.set_up_editors()
        except Refusal as refusal:  # the workspace works without them
            yield f"warning: {refusal}"
    yield from messages
    if may_write_profile:
        yield from _missing_clients(files[PROFILE_FILE])
    is_new_cluster_profile = may_write_profile and "\ncompose:" not in files[PROFILE_FILE]
    if is_new_cluster_profile and wanted_platform() in ("", EXISTING):  # discovery has set it to the cluster's provider
        yield "On your own cluster, the observer pulls its image from Docker Hub, unless you set `observer.image`."
    yield "Next: `holdfast profile check`, then `holdfast test --tags @smoke`."
    if _JOURNEY_FEATURE in files:
        yield f"To crash the database while the recorded journey runs, use `holdfast test {_JOURNEY_FEATURE}`."


def _read_draft(openapi: str | None, har: str | None, curl: str | None) -> tuple[str, DraftedProfile | None]:
    """Return the format of the first file that is given, and the actions drafted from it."""
    if openapi is not None:
        return "openapi", from_openapi(openapi)
    if har is not None:
        return "har", from_har(har)
    if curl is not None:
        return "curl", from_curl(curl)
    return "", None


def _missing_clients(profile: str) -> Iterator[str]:
    """Yield installation advice if a store in the YAML text `profile` needs a client library that is missing."""
    keys = yaml.load(profile, yaml.CSafeLoader) or {}
    try:
        requirements: list[str] = []
        for key in KINDS:
            if keys.get(key):
                requirements.extend(KINDS[key].requires)
        distributions.require_distributions(requirements)
    except Refusal as refusal:
        yield str(refusal)


def _is_unchanged_template(profile: Path) -> bool:
    """Return whether the file is exactly a template that `init` has written, and so safe to replace."""
    content = profile.read_bytes()
    return content == (_TEMPLATE / PROFILE_FILE).read_bytes() or is_former_template(content)


def _draft_file_name(kind: str, draft: str) -> str:
    """Return the first name `holdfast.<kind>[-N].yaml` that is unused, or whose file already contains `draft`."""
    path = Path(f"holdfast.{kind}.yaml")
    number = 1
    while lexists(path):
        if path.is_file() and path.read_bytes() == draft.encode():
            break
        number += 1
        path = Path(f"holdfast.{kind}-{number}.yaml")
    return path.name
