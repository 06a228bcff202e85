"""The registry of tags: what each one means, and what it does.

In shipped features and in --tags an unknown tag refuses the run: a misspelt one would select nothing, or let a scenario
run that should not. A user's own features may have any tag that does not look like a misspelt one of ours.
"""

from __future__ import annotations

import difflib
import re
import sys
import tomllib
from collections.abc import Collection, Iterable
from dataclasses import dataclass
from datetime import date
from functools import cache
from pathlib import Path
from typing import Any, Literal

from allure_commons.types import Severity
from behave.configuration import config_filenames
from behave.tag_expression import TagExpressionProtocol, make_tag_expression

from holdfast.base.catalogue import promises, selections
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.feature_files import features_of
from holdfast.base.paths import is_own, workspace_dir
from holdfast.base.releases import table
from holdfast.base.topics import ALL, TOPICS
from holdfast.profiles.differences import Lacks
from holdfast.profiles.model import STORE_NEEDS, Profile
from holdfast.profiles.own import own_sections
from holdfast.profiles.stores import DATABASE, KINDS, is_noun, nouns_of
from holdfast.report.labels import REQUIREMENT
from holdfast.runner.reading import tag_syntax
from holdfast.runner.shared_faults import EachPromise

_FAULT_TAGS = frozenset({"disruptive", "destructive"})
# What Allure makes of a tag, as its documentation has it: @allure.label.layer:web, @allure.issue:https://...
_ALLURE = (
    r"allure\.(label\.[\w-]+|id|epic|feature|story|parentSuite|suite|subSuite|tag|(link|issue|tms)(\.[\w-]+)?)[:=].+"
)


@dataclass(frozen=True, slots=True)
class Tag:
    """One tag, or a family of tags when `pattern` holds more than its name."""

    name: str
    family: Literal["topic", "when", "needs", "harm", "state", "trace", "report"]
    meaning: str
    pattern: str = ""  # regular expression for a family; empty: the name itself

    def covers(self, word: str) -> bool:
        """Whether this entry stands for the tag `word` (without @)."""
        return re.fullmatch(self.pattern, word) is not None if self.pattern else word == self.name


_PLATFORM_NEEDS = {
    "needs.nodes.2": "at least two nodes",
    "needs.nodes.3": "at least three nodes",
    "needs.node_power": "a platform that can cut the power of a node",
    "needs.node_network": "a platform that can cut a node off the network",
    "needs.node_loss": "in place of those two: such a platform, or the node agent to cut a node's pods off",
    "needs.node_agent": "a profile that allows the node agent, and an account that may start it",
    "needs.drain": "a profile that allows a cordon, and an account that may cordon a node and evict pods",
    "needs.zones": "nodes in at least two zones",
    "needs.metrics": "a metrics API that answers",
    "needs.load_generator": "vegeta, which makes the load of a crowd and is compiled for the first run that needs it",
    "needs.ingress": "an Ingress, or a public address",
    "needs.network_policies": "enforced network policies",
    "needs.sized_volumes": "volumes that are as large as their claims, not as the disk of their node",
    "needs.freezing": "a database or a website whose processes can be stopped, by a shell or the node agent",
    "needs.growth": "a website that an autoscaler sizes",
    "needs.rollout": "a website whose workloads replace their pods when their template changes",
    "needs.web.write": "a website of which the profile says how customers have something confirmed",
    "needs.web.job": "a website of which the profile names a job that is done in the background",
    "needs.web.sign_in": "a website whose journey has an action with `sign_in: true`",
    "needs.web.uses": "a website of which the profile names the stores that it depends on",
    "needs.web.https_address": "a website whose url begins with https://",
    "needs.cluster_for_itself": "no other tenant on the cluster",
}


_SECTIONS = ("workloads", *KINDS, "web", "fault_proxy", "traces")


def _profile_needs() -> dict[str, str]:
    """What follows from the sections of a profile: something that may be done, that is there, or that is a system's."""
    allowed = {
        f"needs.{name}": f"that nothing speaks against: {field.description}"
        for name, field in Lacks.model_fields.items()
    }
    there = {f"needs.{name}": str(Profile.model_fields[name].description) for name in _SECTIONS}
    return allowed | there


@cache
def needs_of_systems() -> list[Tag]:
    """The tags for the switches under a profile's `own`. Not in REGISTRY, because this imports every system."""
    return [
        Tag(f"needs.own.{name}", "needs", str(field.description))
        for model in own_sections().values()
        for name, field in model.model_fields.items()
        if field.annotation is bool or field.default is None
    ]


def needs_of_kind(key: str) -> list[Tag]:
    """The tags for what a store of this kind may have. Not in REGISTRY, because this imports the kind."""
    return [Tag(f"needs.{key}.{name}", "needs", meaning) for name, meaning in KINDS[key].needs.items()]


def needs_of_noun(noun: str) -> list[Tag]:
    """The tags for what any store of this noun may have. Only those of a database are in REGISTRY."""
    return [Tag(f"needs.{noun}.{name}", "needs", f"a {noun} {meaning}") for name, meaning in STORE_NEEDS.items()]


def own_tags(project: Path) -> list[Tag]:
    """The tags declared below [tool.holdfast.tags] in pyproject.toml."""
    try:
        settings = tomllib.loads((project / "pyproject.toml").read_text(encoding="utf-8")).get("tool", {})
    except (OSError, ValueError):  # a workspace needs none, and behave reports one that is no TOML
        return []
    return [Tag(name, "report", meaning) for name, meaning in settings.get("holdfast", {}).get("tags", {}).items()]


REGISTRY: tuple[Tag, ...] = (
    *(Tag(name, "topic", meaning) for name, meaning in TOPICS.items()),
    *(Tag(ALL + name, "topic", f"in --tags: @{name} of your own features and of the shipped ones") for name in TOPICS),
    Tag("smoke", "when", "read-only, in seconds: one or two scenarios of each capability"),
    Tag("nightly", "when", "too long for every change: runs only where --tags names it"),
    Tag("disruptive", "harm", "stops parts of the system; runs alone in its namespace"),
    Tag("destructive", "harm", "stops the whole system, or a node under it; needs the cluster for itself"),
    Tag("wip", "state", "work in progress: skipped unless it is selected by this tag and injects no fault"),
    Tag("slow", "when", "takes minutes: begins first, so that the others run meanwhile"),
    Tag("serial", "when", "must not run beside other scenarios"),
    *(Tag(severity.value, "report", "the severity that the report shows") for severity in Severity),
    Tag("allure.label.owner:x", "report", "a label of Allure, or a link such as allure.issue:https://...", _ALLURE),
    Tag("issue.NNN", "trace", "an issue that concerns the scenario", r"issue\.\d+"),
    Tag(
        "quarantine.until.2026-12-31",
        "state",
        "skipped until that day; needs an @issue; from then on it fails the run",
        r"quarantine\.until\.\d{4}-\d{2}-\d{2}",
    ),
    *(Tag(name, "needs", meaning) for name, meaning in (_profile_needs() | _PLATFORM_NEEDS).items()),
    *needs_of_noun(DATABASE),
    *(Tag(name, "report", f"no effect any more: {why}") for name, why in table("retired_tags").items()),
)


@cache
def _registry_of(workspace: Path) -> tuple[Tag, ...]:
    """Return holdfast's tags together with those that the workspace declares."""
    return (*REGISTRY, *own_tags(workspace))


def find(word: str) -> Tag | None:
    """The registry's entry for a tag without @, or for the id of a promise; None when there is none."""
    word = table("tags").get(word, word)
    if word in promises():
        return Tag(word, "trace", promises()[word].title)
    key = word.split(".")[1] if word.startswith("needs.") and word.count(".") == 2 else ""
    known: Iterable[Tag] = _registry_of(workspace_dir())
    if key == "own":
        known = needs_of_systems()
    elif key in KINDS:
        known = needs_of_kind(key)
    if found := next((tag for tag in known if tag.covers(word)), None):
        return found
    return next((tag for tag in needs_of_noun(key) if tag.name == word and is_noun(key)), None)


def needs(tags: Iterable[str]) -> list[Tag]:
    """Those of the tags that state a need."""
    return [tag for tag in map(find, sorted(tags)) if tag and tag.family == "needs"]


def promise_ids(tags: Iterable[str]) -> list[str]:
    """Those of the tags that are ids of promises, in order."""
    return sorted(tag for tag in tags if tag in promises())


def is_requested_wip(scenario: Any, config: Any) -> bool:
    """Return whether `behave --wip` or `--tags @wip` asks to run this unfinished scenario. Faults never qualify."""
    tags = set(scenario.effective_tags)
    if "wip" not in tags or tags & _FAULT_TAGS or not scenario.steps:
        return False
    return not config.tag_expression.check(tags - {"wip"})


def waived(tags: Collection[str], today: date) -> str:
    """Why a scenario is not to be run whatever the selection says; empty when nothing speaks against it.

    Raises Refusal when the day of a quarantine has passed: nobody may forget it.
    """
    if "wip" in tags:
        injects_faults = not _FAULT_TAGS.isdisjoint(tags)
        return "in work (@wip): remove that tag to let it inject faults" if injects_faults else "in work (@wip)"
    until = next((tag.removeprefix("quarantine.until.") for tag in tags if tag.startswith("quarantine.until.")), "")
    if not until:
        return ""
    if date.fromisoformat(until) < today:
        raise Refusal(f"A quarantine ended on {until}.", "Repair the scenario or give it a new day.", ExitCode.USAGE)
    issues = ", ".join(sorted(tag for tag in tags if tag.startswith("issue.")))
    return f"in quarantine until {until} ({issues})"


def refuse_unknown(words: Iterable[str], origin: str, also: Collection[str] = ()) -> None:
    """Raises Refusal UNKNOWN_TAG for the first word that is no known tag, with the closest known one."""
    for word in words:
        if find(word) or word in also:
            continue
        of_plugins = _needs_of_plugins() if "." in word or word.lower().startswith("need") else ()
        known = [*(tag.name for tag in (*_registry_of(workspace_dir()), *of_plugins)), *promises(), *also]
        close = difflib.get_close_matches(word, known, n=1, cutoff=0.5)  # half alike: a slip, not another word
        remedy = f"Did you mean @{close[0]}? " if close else ""
        own = f'To keep it, declare it in pyproject.toml, below [tool.holdfast.tags]: "{word}" = "what it means".'
        raise Refusal(f"The tag @{word} ({origin}) is not known.", remedy + own, ExitCode.UNKNOWN_TAG)


def _needs_of_plugins() -> list[Tag]:
    """It imports every system and every kind of store."""
    of_kinds = [tag for key in KINDS for tag in needs_of_kind(key)]
    return [*needs_of_systems(), *of_kinds, *(tag for noun in nouns_of(KINDS) for tag in needs_of_noun(noun))]


def origin_of(expression: str) -> str:
    """Where a tag expression comes from: the command line, or one of behave's configuration files."""
    if not any(expression in word for word in sys.argv):
        for name in config_filenames():
            if expression in Path(name).read_text(encoding="utf-8", errors="replace"):
                return f"in {name}"
    return "in --tags"


def words_of_selection(expressions: Iterable[str]) -> list[str]:
    """The tags in the values of --tags. Raises Refusal for a mix of old and new syntax, which behave misreads."""
    found: list[str] = []
    for expression in expressions:
        for word in re.findall(r"[^\s()]+", tag_syntax.translated(expression)):
            if tag_syntax.is_old_syntax(word):
                remedy = 'Write "@a or @b", "not @c".'
                sentence = f'"{expression}" ({origin_of(expression)}) mixes the old and the new tag syntax.'
                raise Refusal(sentence, remedy, ExitCode.UNKNOWN_TAG)
            if word.lower() not in ("and", "or", "not", "true", "false") and not re.search(r"[*?[]", word):
                found.append(word.removeprefix("@"))
    return found


def refuse_unknown_tags(
    selection: Iterable[str],
    features: Path | None = None,
    named: Iterable[tuple[Path, Any]] = (),
    *,
    shipped: bool = True,
    harmless: bool = False,
) -> None:
    """Raises Refusal for the first unknown tag in --tags, then in the workspace's features and the `named` ones.

    Without `shipped`, the shipped features are passed over: their tags import most of the library.
    `harmless` says that the selection matches some scenarios and no fault. It may then name a tag that no feature has
    yet, as in "not @skip", unless that looks like a typo.
    """
    found = [
        *features_of(features or workspace_dir() / "features"),
        *named,
    ]  # an unreadable file is the runner's business
    free = set() if features else {tag for file, feature in found if is_own(file) for tag in tags_in(feature)}
    for expression in selection:
        words = words_of_selection([expression])
        if harmless:
            words = [word for word in words if _resembles_a_tag(word, free)]
        refuse_unknown(words, origin_of(expression), {*selections(), *free})
        if (word := expression.strip().removeprefix("@")) not in free and (why := table("retired_tags").get(word)):
            raise Refusal(f"@{word} selects nothing any more: {why}.", "", ExitCode.NOTHING_RUN)
    for file, feature in (one for one in found if shipped or is_own(one[0])):
        refuse_unknown(filter(_looks_like_ours if is_own(file) and not features else None, tags_in(feature)), file.name)


def _resembles_a_tag(word: str, team_tags: Iterable[str]) -> bool:
    known = [*(tag.name for tag in REGISTRY), *promises(), *selections(), *team_tags]
    similar = difflib.get_close_matches(word.lower(), [tag.lower() for tag in known], cutoff=0.75)
    return bool(similar or REQUIREMENT.fullmatch(word)) or _looks_like_ours(word)


def _looks_like_ours(tag: str) -> bool:
    """Whether it is meant to guard a scenario: misspelt, it would let one run that must be skipped or run alone."""
    guards = [one for one in ("disruptive", "destructive") if abs(len(one) - len(tag)) <= 2]
    near = difflib.get_close_matches(tag.lower(), guards, cutoff=0.8)
    return bool(near or re.match(r"needs?\.|quarantine\.until", tag.lower()))


def spelt_out(config: Any) -> Any:
    """behave's settings, changed: a selection is the promises that it stands for, and @nightly has to be asked for."""
    chosen, meant = tag_syntax.expressions_of(config), dict(selections())
    meant |= {old: (old, new) for old, new in table("tags").items()}
    meant |= {ALL + topic: (topic, ALL + topic) for topic in TOPICS}

    def promised(word: re.Match[str]) -> str:
        ids = meant.get(word[0].removeprefix("@"))
        return f"({' or '.join(f'@{one}' for one in ids)})" if ids else word[0]

    spelt = [re.sub(r"[^\s()]+", promised, expression) for expression in chosen if expression]
    by_day = [] if any("nightly" in expression for expression in spelt) else ["not @nightly"]
    config.tag_expression = EachPromise(make_tag_expression([*spelt, *by_day], TagExpressionProtocol.V2))
    return config


def tags_in(feature: Any) -> list[str]:
    """Every tag that is written in a feature, wherever it stands."""
    return [str(tag) for holder in holders_in(feature) for tag in holder.tags]


def holders_in(feature: Any) -> list[Any]:
    """The feature, and every part of it that can have tags."""
    outlines = [item for item in feature.walk_scenarios(with_outlines=True) if hasattr(item, "examples")]
    examples = [table for outline in outlines for table in outline.examples]
    return [feature, *feature.rules, *feature.walk_scenarios(with_outlines=True), *examples]
