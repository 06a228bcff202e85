"""`holdfast init`: makes the current folder a workspace from the files in `template/`, and overwrites nothing."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from itertools import count
from os.path import lexists
from pathlib import Path

import yaml

from holdfast.base.errors import Refusal
from holdfast.base.paths import PROFILE_FILE
from holdfast.commands.init import behave_project
from holdfast.journeys.drafting.joining import joined
from holdfast.journeys.drafting.openapi import drafted
from holdfast.journeys.drafting.recording import from_curl, from_har
from holdfast.observer import distributions
from holdfast.profiles.stores import KINDS

_TEMPLATE = Path(__file__).with_name("template")
_JOURNEY = "features/journey.feature"
_IGNORED = "results/\nruns/\nlatest/\nproofs/\nhistory.jsonl\n"


def init(
    discovered: Callable[[], str] | None, openapi: str | None = None, *, har: str | None = None, curl: str | None = None
) -> Iterator[str]:
    """Writes what is missing, and yields a line for each file. `discovered` returns the text of the profile.

    The draft from the file `openapi`, `har` or `curl` becomes the profile, or lies beside it where there is another.
    A recording's goes into a discovered profile.
    """
    settings = behave_project.behave_settings()
    project = behave_project.configured_project(settings)
    readers = (("openapi", openapi, drafted), ("har", har, from_har), ("curl", curl, from_curl))
    drafts = ((kind, read(file)) for kind, file, read in readers if file is not None)
    kind, draft = next(drafts, ("", None))  # first: if it fails, nothing is written
    names = [PROFILE_FILE, "environment.py", "behave.ini", "features/example.feature", "steps/example_steps.py"]
    files = {name: (_TEMPLATE / name).read_text(encoding="utf-8") for name in names} | {"reports/.gitignore": _IGNORED}
    profile = Path(PROFILE_FILE)
    free = not profile.exists() or profile.read_bytes() == files[PROFILE_FILE].encode()
    if discovered and free:
        files[PROFILE_FILE] = discovered()  # first: if it fails, nothing is written
        profile.unlink(missing_ok=True)  # our own template, unchanged
    elif discovered:
        yield f"{PROFILE_FILE} exists, so the namespace was not read: `holdfast discover` prints a profile of it."
    told = [*draft.lines, *draft.unjoined] if draft else []
    if draft and free and not discovered:
        files[PROFILE_FILE] = draft.profile
        profile.unlink(missing_ok=True)
    elif draft and free and kind != "openapi" and (both := joined(files[PROFILE_FILE], draft.site)):
        files |= {PROFILE_FILE: both.profile} | ({_JOURNEY: both.feature} if both.feature else {})
        told = [*draft.lines, f"The actions are below the website at {both.url}, which was discovered."]
    elif draft:
        files[beside := _place_for(kind, draft.profile)] = draft.profile
        wanted = "the `actions` that you need" if kind == "openapi" else "`journey` and `actions`"
        told.append(f"Copy {wanted} from {beside} below your website in {PROFILE_FILE}.")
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
    yield from told
    yield from _missing_clients(files[PROFILE_FILE]) if free else ()
    yield "Unless the profile names an `observer.image`, the observer's pods pull python:3.11 from Docker Hub."
    yield "Next: `holdfast profile check`, then `holdfast test --tags @smoke`."
    if _JOURNEY in files:
        yield f"`holdfast test {_JOURNEY}` crashes the database under the recorded journey."


def _missing_clients(profile: str) -> Iterator[str]:
    keys = yaml.safe_load(profile) or {}
    try:
        distributions.needed([one for key in KINDS if keys.get(key) for one in KINDS[key].requires])
    except Refusal as refusal:
        yield f"{refusal.sentence} {refusal.remedy}"


def _place_for(kind: str, draft: str) -> str:
    """The first name that is free, or whose file has this very draft."""
    names = (Path(f"holdfast.{kind}{f'-{number}' * (number > 1)}.yaml") for number in count(1))
    return next(one for one in names if not lexists(one) or (one.is_file() and one.read_bytes() == draft.encode())).name
