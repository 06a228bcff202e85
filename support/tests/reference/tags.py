"""Generates tags.md from the registry in runner/tags.py, the stores' plugins and the catalogues of promises."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from holdfast.base.catalogue import document_items
from holdfast.profiles.stores import CACHE, DATABASE, KINDS, QUEUE
from holdfast.runner.tags import REGISTRY, Tag, needs_of_kind, needs_of_noun
from support.tests.reference import markdown
from support.tests.reference.profile_keys import STORES
from support.tests.reference.promises import CATALOGUES, shipped_promises

_INTRODUCTION = """\
This page lists every tag that holdfast understands. Tags select scenarios, say how much harm a scenario does, and skip
it where it cannot run:

```gherkin
@disruptive @needs.nodes.2
Scenario: Customers do not notice a lost pod
  Given customers are using the website
  When a pod of the website is shut down
  Then no requests fail
```

To select scenarios, combine tags with `and`, `or` and `not`:

```bash
holdfast test --tags "@failover and not @PG-103"
```
"""
_TOPICS = """\
A tag means the same in every feature, so `--tags "not @failover"` leaves out both your failovers and the shipped ones.

If your own features use one of these tags, a command with that tag may be meant for them alone. holdfast refuses it if
the tag would add shipped faults. Rename your tag, or say with a path whose scenarios you mean:

```bash
holdfast test --tags @failover features            # yours
holdfast test --tags @failover features/postgres   # shipped ones
```

A wildcard such as `@fail*` is refused too, if it would add shipped faults through one of these tags.
"""
_PROMISE_IDS = """\
## Promise ids

Each shipped scenario is tagged with the ids of the [promises](promises.md) that it checks, such as `@JS-503`.

One general scenario can check several promises, and each gets its own verdict. A tag selects whole scenarios:
`--tags @PG-102` also checks the other promises of its scenarios, and `--tags "not @PG-102"` leaves those scenarios out.
"""
_PRIORITIES = """\
## Priorities

Each [promise](promises.md) has a priority, from `P0` (the highest) to `P2`. A priority's tag selects all its promises.
These tags come from the catalogues, and do not appear in feature files. So a wildcard in `--tags` does not match them.
"""
_SCRIPTS = """\
## Script tags

Each test script of the [five example systems](../../holdfast_examples/README.md) has a tag that selects the promises
which replace it. As with priorities, these tags come from the catalogues, and wildcards do not match them.

If your features or `[tool.holdfast.tags]` use the name of a *fallback* tag, the rule for [topics](#topics) applies. If
your own catalogue defines that name, it replaces the shipped definition.
"""
_OWN_SCRIPTS = """\
A catalogue defines these tags in its section `document`, where each script can have these keys:

| key | meaning |
|---|---|
| `ids` | The promises that replace the script. |
| `tag` or `fallback_tag` | The tag that selects them. |
| `includes` | The heading of `document` that lists the script's tests. The report then shows them by name. |
| `how` | How the scenarios differ from the script. |
| `untested` | What has never been run. |
"""
_NEEDS = """\
## Preconditions

A tag that starts with `@needs.` is a precondition. Where it is not met, holdfast skips the scenario, and the report
gives the reason.
"""
_OWN_NEEDS = """\
### Needs of an example system

`@needs.own.<key>` requires that key under `own` in the profile. The README of each
[example system](../../holdfast_examples/README.md) lists its keys.

The example systems keep these tags out of their feature files, in a table such as
[svetu's `own_needs.yaml`](../../../features/svetu/own_needs.yaml). The tags skip and select scenarios as if they were
written above them. If you copy a single feature file, add its tags from that table to your copy.
"""
_OWN_TAGS = """\
## Your own tags

Your features may have any other tag. To give it a description, declare it in `pyproject.toml`:

```toml
[tool.holdfast.tags]
team-till = "scenarios that the point-of-sale team maintains"
```

A misspelt safety tag would let a scenario run where it must not. So holdfast refuses a run with:

- an unknown `@needs.` tag
- a malformed `@quarantine.until.` tag
- a tag that is nearly `@disruptive` or `@destructive`

It also refuses [a misspelt tag in `--tags`](behave.md). The [exit code](commands.md#exit-codes) is 13.
"""


def render() -> str:
    """Return the page."""
    return markdown.page("Tags", "support/holdfast/runner/tags.py and the catalogues", _blocks())


def _blocks() -> Iterator[str]:
    yield _INTRODUCTION
    yield "## Topics"
    yield _table("what the scenario shows", _family("topic"))
    yield _TOPICS
    yield "## Faults"
    yield "A scenario that injects a fault needs one of these tags."
    yield _table("the scenario", _family("harm"))
    yield "## When a scenario runs"
    yield _table("the scenario", [*_family("when"), *_family("state")])
    yield "## Labels for the report"
    yield _table("the scenario", [*_family("report"), *_family("trace")])
    yield _PROMISE_IDS
    yield from _priorities()
    yield from _scripts()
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


def _priorities() -> Iterator[str]:
    yield _PRIORITIES
    priorities = sorted({promise.priority for promise in shipped_promises().values() if promise.priority})
    rows = [[f"`@{priority}`", f"Every promise of priority {priority}."] for priority in priorities]
    yield markdown.table(["tag", "selects"], rows)


def _scripts() -> Iterator[str]:
    yield _SCRIPTS
    rows = []
    for script in document_items(CATALOGUES):
        if script.tag:
            tag = f"`@{script.tag}`" + (" (fallback)" if script.tag_is_fallback else "")
            rows.append([tag, f"`{script.name}`", ", ".join(map(markdown.link_to_promise, sorted(script.promises)))])
    yield markdown.table(["tag", "script or test group", "promises"], rows)
    yield _OWN_SCRIPTS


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
