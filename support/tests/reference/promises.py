"""Generates promises.md from the catalogues in features/requirements."""

from __future__ import annotations

from collections.abc import Iterator
from functools import cache
from pathlib import Path

from holdfast.base.catalogue import Promise, promises
from holdfast.base.feature_files import features_of
from holdfast.runner import on_request
from support.tests.reference import markdown
from support.tests.reference.markdown import ROOT

FEATURES = ROOT / "features"
CATALOGUES = FEATURES / "requirements"

_GENERAL = {
    "web": "Websites",
    "postgres": "PostgreSQL",
    "redis": "Redis and Valkey",
    "database": "Other databases",
    "queue": "Queues",
}
SYSTEMS = ("jewelry-shop", "hello-dd", "svetu", "persys-cloud", "bud-stack")
_SUITE = "suite"

_INTRODUCTION = """\
This page lists every promise that comes with holdfast. Its id is also a tag, as in `holdfast test --tags @PG-102`.
Your profile can [change the limits](../set-up.md#limits-and-opt-ins), and add the promises that are marked
[on request](../set-up.md#promises-on-request).
"""


def shipped_promises() -> dict[str, Promise]:
    """Return the promises of the repository by id, without those of plugins or a workspace."""
    return dict(promises(CATALOGUES))


def render() -> str:
    """Return the page."""
    return markdown.page("Promises", "features/requirements", _blocks())


def _blocks() -> Iterator[str]:
    yield _INTRODUCTION
    yield "## General promises"
    for folder, title in _GENERAL.items():
        yield from _section(title, folder)
    yield "## The five systems"
    yield "These belong to the [five example systems](../../holdfast_examples/README.md)."
    for system in SYSTEMS:
        yield from _section(system, system)
    yield "## holdfast itself"
    yield markdown.paragraph(
        f"These are the requirements for the test tool, from {_link_to_catalogue(_SUITE)}. They have no features, "
        "so `--tags` cannot run them."
    )
    rows = []
    for promise in _promises_of(_SUITE):
        rows.append([_anchored_id(promise), markdown.escape(promise.title), _checked_by(promise)])
    yield markdown.table(["id", "promise", "test"], rows)


def _section(title: str, folder: str) -> Iterator[str]:
    yield f"### {title}"
    yield f"Profile: `promises: [{folder}]`. Catalogue: {_link_to_catalogue(folder)}."
    rows = []
    for promise in _promises_of(folder):
        text = markdown.escape(promise.title)
        if promise.id in _promises_on_request():
            text += " *On request.*"
        limit = markdown.escape(promise.shown_limit) or "Pass or fail"
        rows.append([_anchored_id(promise), text, limit, promise.priority, _checked_by(promise)])
    yield markdown.table(["id", "promise", "limit", "priority", "feature"], rows)


def _link_to_catalogue(folder: str) -> str:
    return markdown.link_to_file(f"{folder}.yaml", CATALOGUES / f"{folder}.yaml")


def _promises_of(folder: str) -> list[Promise]:
    in_folder = [promise for promise in shipped_promises().values() if promise.system == folder]
    return sorted(in_folder, key=lambda promise: (len(promise.id), promise.id))


def _anchored_id(promise: Promise) -> str:
    return f'<a id="{promise.id.lower()}"></a>{promise.id}'


def _checked_by(promise: Promise) -> str:
    """Return links to a promise's feature files, or else to the test of holdfast that covers it."""
    files = _files_by_tag().get(promise.id, [])
    if files:
        return ", ".join(markdown.link_to_file(file.stem.replace("_", " "), file) for file in files)
    if promise.tests:
        return markdown.link_to_file(f"`{Path(promise.tests).name}`", ROOT / promise.tests)
    return "none"


@cache
def _promises_on_request() -> set[str]:
    return on_request.promises_on_request()


@cache
def _files_by_tag() -> dict[str, list[Path]]:
    """Return the feature files in which each tag applies to a scenario."""
    files: dict[str, list[Path]] = {}
    for file, feature in features_of(FEATURES):
        tags: set[str] = set()
        for scenario in feature.walk_scenarios():
            tags.update(map(str, scenario.effective_tags))
        for tag in tags:
            files.setdefault(tag, []).append(file)
    return files
