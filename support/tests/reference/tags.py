"""Generates tags.md from the registry in runner/tags.py and the stores' plugins."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from holdfast.profiles.stores import CACHE, DATABASE, KINDS, QUEUE
from holdfast.runner.tags import REGISTRY, Tag, needs_of_kind, needs_of_noun
from support.tests.reference import markdown
from support.tests.reference.profile_keys import STORES

_INTRODUCTION = """\
This page lists the tags that holdfast understands. To select scenarios, combine them with `and`, `or` and `not`:

```bash
holdfast test --tags "@failover and not @PG-103"
```
"""
_CATALOGUE_TAGS = """\
## Priorities

The id of a [promise](promises.md), such as `@PG-102`, selects the scenarios that check it. `@P0` selects all promises
of the highest priority, followed by `@P1` and `@P2`. The [example systems](../../holdfast_examples/README.md) also have
a tag for each of their test scripts. A wildcard matches neither those nor the priorities.
"""
_NEEDS = """\
## Preconditions

Where a `@needs.` tag is not met, holdfast skips the scenario, and the report gives the reason.
"""
_OWN_NEEDS = """\
### Needs of an example system

`@needs.own.<key>` requires that key under `own` in the profile. The shipped features keep these tags in a table, such
as [svetu's](../../../features/svetu/own_needs.yaml). If you copy a feature file, add its tags from there.
"""
_OWN_TAGS = """\
## Your own tags

Your features may have other tags, unless they look like a misspelling of a fault tag or a `@needs.` tag. To give one a
description, declare it in `pyproject.toml`:

```toml
[tool.holdfast.tags]
team-till = "scenarios that the point-of-sale team maintains"
```
"""


def render() -> str:
    """Return the page."""
    return markdown.page("Tags", "support/holdfast/runner/tags.py", _blocks())


def _blocks() -> Iterator[str]:
    yield _INTRODUCTION
    yield "## Topics"
    yield _table("what the scenario shows", _family("topic"))
    yield "## Faults"
    yield "A scenario that injects a fault needs one of these tags."
    yield _table("the scenario", _family("harm"))
    yield "## When a scenario runs"
    yield _table("the scenario", [*_family("when"), *_family("state")])
    yield "## Labels for the report"
    yield _table("the scenario", [*_family("report"), *_family("trace")])
    yield _CATALOGUE_TAGS
    yield from _needs()
    yield _OWN_TAGS


def _family(family: str) -> list[Tag]:
    """Return the tags of a family, without those of plugins from outside this repository."""
    hidden = {f"needs.{key}" for key in KINDS if key not in STORES}
    return [tag for tag in REGISTRY if tag.family == family and tag.name not in hidden]


def _table(meaning_header: str, tags: Iterable[Tag]) -> str:
    """Return a table of tags. Those with the same meaning share a row."""
    names_by_meaning: dict[str, list[str]] = {}
    for tag in tags:
        names_by_meaning.setdefault(tag.meaning, []).append(f"`@{tag.name}`")
    rows = []
    for meaning, names in names_by_meaning.items():
        rows.append([", ".join(names), markdown.escape(markdown.sentence(meaning))])
    return markdown.table(["tag", meaning_header], rows)


def _needs() -> Iterator[str]:
    yield _NEEDS
    needs = [tag for tag in _family("needs") if tag not in needs_of_noun(DATABASE)]
    of_websites = [tag for tag in needs if tag.name.startswith("needs.web") or tag.meaning.startswith("a website")]
    of_profile = [tag for tag in needs if tag not in of_websites and tag.meaning.startswith("a profile with")]
    of_cluster = [tag for tag in needs if tag not in (*of_websites, *of_profile)]
    for title, tags in {"the cluster": of_cluster, "the profile": of_profile, "a website": of_websites}.items():
        yield f"### Needs of {title}"
        yield _table("the scenario needs", tags)
    yield "### Needs of any store"
    yield f"Write `{CACHE}` or `{QUEUE}` in place of `{DATABASE}` to ask the same of a cache or a queue."
    yield _table("the scenario needs", needs_of_noun(DATABASE))
    for key in STORES:
        if tags := needs_of_kind(key):
            yield f"### Needs of {KINDS[key].title}"
            yield _table("the scenario needs", tags)
    yield _OWN_NEEDS
