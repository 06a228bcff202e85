"""The registry of tags: what each one means, and what it does.

An unknown tag in a shipped feature or in --tags is an error: a typo would select nothing, or let a scenario run that
should not. A user's own features may have any tag that does not look like a misspelling of one of holdfast's.
"""

from __future__ import annotations

import difflib
import re
import sys
import tomllib
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from datetime import date
from fnmatch import fnmatchcase
from functools import cache
from pathlib import Path
from typing import Any, Literal

from allure_commons.types import Severity
from behave.configuration import config_filenames
from behave.tag_expression import TagExpressionProtocol, make_tag_expression

from holdfast.base.catalogue import promise_ids_by_tag, promises
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.feature_files import features_of
from holdfast.base.paths import is_user_feature, workspace_dir
from holdfast.base.topics import TOPICS
from holdfast.profiles.model import STORE_NEEDS
from holdfast.profiles.overrides import Lacks
from holdfast.profiles.own import own_sections
from holdfast.profiles.stores import DATABASE, KINDS, is_noun, nouns_of
from holdfast.report.labels import REQUIREMENT
from holdfast.runner.reading import tag_syntax

_FAULT_TAGS = frozenset({"disruptive", "destructive"})
# The tags that Allure documents, such as @allure.label.layer:web and @allure.issue:https://...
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
        """Return whether this entry matches a tag name, given without the @."""
        return re.fullmatch(self.pattern, word) is not None if self.pattern else word == self.name


_PLATFORM_NEEDS = {
    "needs.kubernetes": "a profile with `cluster`, because the scenario is about Kubernetes itself",
    "needs.nodes.2": "at least two nodes",
    "needs.nodes.3": "at least three nodes",
    "needs.node_power": "a cluster that holdfast has created, so that it can cut the power of a node",
    "needs.node_network": "a cluster that holdfast has created, so that it can cut a node off the network",
    "needs.node_loss": "a cluster on which holdfast can take a node down, or else the node agent to cut off its pods",
    "needs.node_agent": "a profile that allows the node agent, and an account that may start it",
    "needs.drain": "a profile that allows a cordon, and an account that may cordon a node and evict pods",
    "needs.zones": "nodes in at least two zones",
    "needs.metrics": "a metrics API, such as that of metrics-server",
    "needs.load_generator": "the load generator vegeta, for a load spike. The first run that needs it compiles it",
    "needs.ingress": "an Ingress, or a public address",
    "needs.network_policies": "a cluster that enforces NetworkPolicies, and a profile without `lacks.network_policies`",
    "needs.sized_volumes": "volumes that are as large as their claims, not as the disk of their node",
    "needs.freezing": "a database or a website whose processes can be stopped, by a shell or the node agent",
    "needs.growth": "a website with an autoscaler",
    "needs.rollout": "a website whose workloads replace their pods when their template changes",
    "needs.web.write": "a website for which the profile defines a write request",
    "needs.web.job": "a website for which the profile defines a background job",
    "needs.web.sign_in": "a website whose journey has an action with `sign_in: true`",
    "needs.web.uses": "a website for which the profile lists the stores that it depends on",
    "needs.web.dependency": "a website whose `uses` names a workload or an address",
    "needs.web.https_address": "a website whose url begins with https://",
    "needs.cluster_for_itself": "the whole cluster: it runs last and alone, as with @destructive",
}


_SECTIONS = ("workloads", *KINDS, "web", "fault_proxy", "traces")


def _profile_needs() -> dict[str, str]:
    """Return the @needs tags for a profile's sections and for its `lacks` keys, each with its description."""
    not_lacking = {f"needs.{name}": f"a profile without `lacks.{name}`" for name in Lacks.model_fields}
    sections = {f"needs.{name}": f"a profile with the key `{name}`" for name in _SECTIONS}
    return not_lacking | sections


@cache
def needs_of_systems() -> list[Tag]:
    """Return the @needs tags for the options under a profile's `own` key.

    They are not in REGISTRY, because finding them imports every system.
    """
    tags: list[Tag] = []
    for model in own_sections().values():
        for name, field in model.model_fields.items():
            if field.annotation is bool or field.default is None:
                tags.append(Tag(f"needs.own.{name}", "needs", str(field.description)))
    return tags


def needs_of_kind(key: str) -> list[Tag]:
    """Return the @needs tags of a kind of store, such as "redis".

    They are not in REGISTRY, because finding them imports the store's plugin.
    """
    return [Tag(f"needs.{key}.{name}", "needs", meaning) for name, meaning in KINDS[key].needs.items()]


def needs_of_noun(noun: str) -> list[Tag]:
    """Return the @needs tags of a category of store, such as "queue". Only those of "database" are in REGISTRY."""
    return [Tag(f"needs.{noun}.{name}", "needs", f"a {noun} {meaning}") for name, meaning in STORE_NEEDS.items()]


def declared_team_tags(project: Path) -> list[Tag]:
    """Return the tags that a project declares under [tool.holdfast.tags] in pyproject.toml."""
    try:
        settings = tomllib.loads((project / "pyproject.toml").read_text(encoding="utf-8")).get("tool", {})
    except OSError, ValueError:  # a workspace needs none, and behave reports one that is no TOML
        return []
    return [Tag(name, "report", meaning) for name, meaning in settings.get("holdfast", {}).get("tags", {}).items()]


REGISTRY: tuple[Tag, ...] = (
    *(Tag(name, "topic", meaning) for name, meaning in TOPICS.items()),
    Tag("smoke", "when", "takes seconds and injects no fault. It may write test data"),
    Tag("nightly", "when", "takes too long for every change, so it runs only if `--tags` names this tag"),
    Tag("on-request", "when", "is shipped, and runs only if `also_promises` or `--tags` names its promise id"),
    Tag("disruptive", "harm", "stops or disturbs parts of the system. It runs alone in its namespace"),
    Tag("destructive", "harm", "stops the whole system or a node. It runs alone in the cluster"),
    Tag("wip", "state", "is unfinished. It runs only with `--tags @wip` or `--wip`, and only if it injects no fault"),
    Tag("slow", "when", "takes minutes. It starts first, so that other scenarios run meanwhile"),
    Tag("serial", "when", "injects no fault, but must not run in parallel with other scenarios"),
    *(Tag(severity.value, "report", "has this severity in the Allure report") for severity in Severity),
    Tag("allure.label.owner:x", "report", "has this Allure label. A link works too: `@allure.issue:URL`", _ALLURE),
    Tag("id.NNN", "trace", "is the shipped scenario with this id, which stays when it is reworded", r"id\.\d+"),
    Tag("issue.NNN", "trace", "is the subject of the issue with this number", r"issue\.\d+"),
    Tag(
        "quarantine.until.2026-12-31",
        "state",
        "is skipped through that day. Add a tag such as `@issue.12`. After that day, the run is refused",
        r"quarantine\.until\.\d{4}-\d{2}-\d{2}",
    ),
    *(Tag(name, "needs", meaning) for name, meaning in (_profile_needs() | _PLATFORM_NEEDS).items()),
    *needs_of_noun(DATABASE),
)


@cache
def _registry_of(workspace: Path) -> tuple[Tag, ...]:
    """Return holdfast's tags together with those that the workspace declares."""
    return (*REGISTRY, *declared_team_tags(workspace))


def find(name: str) -> Tag | None:
    """Return the definition of a tag or promise id, given without the @, or None if it is unknown."""
    if name in promises():
        return Tag(name, "trace", promises()[name].title)
    key = name.split(".")[1] if name.startswith("needs.") and name.count(".") == 2 else ""
    candidates: Iterable[Tag] = _registry_of(workspace_dir())
    if key == "own":
        candidates = needs_of_systems()
    elif key in KINDS:
        candidates = needs_of_kind(key)
    if definition := next((tag for tag in candidates if tag.covers(name)), None):
        return definition
    return next((tag for tag in needs_of_noun(key) if tag.name == name and is_noun(key)), None)


def needs(tags: Iterable[str]) -> list[Tag]:
    """Return the definitions of the @needs tags among these tags."""
    return [tag for tag in map(find, sorted(tags)) if tag and tag.family == "needs"]


def promise_ids(tags: Iterable[str]) -> list[str]:
    """Return the promise ids among these tags, sorted."""
    return sorted(tag for tag in tags if tag in promises())


def is_requested_wip(scenario: Any, config: Any) -> bool:
    """Return whether `behave --wip` or `--tags @wip` asks to run this unfinished scenario. Faults never qualify."""
    tags = set(scenario.effective_tags)
    if "wip" not in tags or tags & _FAULT_TAGS or not scenario.steps:
        return False
    return not config.tag_expression.check(tags - {"wip"})


def why_disabled(tags: Collection[str], today: date) -> str:
    """Return the skip reason of a scenario that is tagged @wip or is quarantined, or "".

    Raises Refusal if the quarantine has expired, so that nobody forgets it.
    """
    if "wip" in tags:
        injects_faults = not _FAULT_TAGS.isdisjoint(tags)
        hint = ": remove that tag to let it inject faults" if injects_faults else ""
        return f"work in progress (@wip){hint}"
    until = next((tag.removeprefix("quarantine.until.") for tag in tags if tag.startswith("quarantine.until.")), "")
    if not until:
        return ""
    if date.fromisoformat(until) < today:
        remedy = "Fix the scenario and remove its @quarantine tag, or set a later date."
        raise Refusal(f"A quarantine ended on {until}.", remedy, ExitCode.USAGE)
    issues = ", ".join(sorted(tag for tag in tags if tag.startswith("issue.")))
    return f"in quarantine until {until} ({issues})"


def require_known_tags(names: Iterable[str], origin: str, extra_tags: Collection[str] = ()) -> None:
    """Raise Refusal for the first unknown tag, and suggest a similar one.

    `origin` says where the tags were written.
    """
    for word in dict.fromkeys(names):
        if find(word) or word in extra_tags:
            continue
        plugin_tags = _needs_of_plugins() if "." in word or word.lower().startswith("need") else ()
        known = [*(tag.name for tag in (*_registry_of(workspace_dir()), *plugin_tags)), *promises(), *extra_tags]
        close = difflib.get_close_matches(word, known, n=1, cutoff=0.5)  # similar enough to be a typo
        remedy = f"Did you mean @{close[0]}? " if close else ""
        hint = f'To keep it, declare it in pyproject.toml, below [tool.holdfast.tags]: "{word}" = "what it means".'
        if word.startswith("needs."):
            hint += " `holdfast upgrade` replaces outdated tags."
        raise Refusal(f"The tag @{word} ({origin}) is not known.", remedy + hint, ExitCode.UNKNOWN_TAG)


def _needs_of_plugins() -> list[Tag]:
    """Return the @needs tags of all systems and stores. This is slow, because it imports them."""
    store_tags: list[Tag] = []
    for key in KINDS:
        store_tags += needs_of_kind(key)
    tags = [*needs_of_systems(), *store_tags]
    for noun in nouns_of(KINDS):
        tags += needs_of_noun(noun)
    return tags


def origin_of(expression: str) -> str:
    """Return where a tag expression was written, for a message: "in --tags", or in which configuration file."""
    if not any(expression in word for word in sys.argv):
        for name in config_filenames():
            if expression in Path(name).read_text(encoding="utf-8", errors="replace"):
                return f"in {name}"
    return "in --tags"


def tag_names_in_expressions(expressions: Iterable[str]) -> list[str]:
    """Return the tag names in --tags expressions.

    Raise Refusal for mixed old and new syntax, which behave misreads.
    """
    names: list[str] = []
    for expression in expressions:
        for word in re.findall(r"[^\s()]+", tag_syntax.to_current_syntax(expression)):
            if tag_syntax.is_old_syntax(word):
                remedy = 'Write "@a or @b", "not @c".'
                problem = f'"{expression}" ({origin_of(expression)}) mixes the old and the new tag syntax.'
                raise Refusal(problem, remedy, ExitCode.UNKNOWN_TAG)
            if word.lower() not in ("and", "or", "not", "true", "false") and not re.search(r"[*?[]", word):
                names.append(word.removeprefix("@"))
    return names


def validate_tags(
    selection: Iterable[str],
    features: Path | None = None,
    named: Iterable[tuple[Path, Any]] = (),
    *,
    shipped: bool = True,
    harmless: bool = False,
) -> None:
    """Raise Refusal for the first unknown tag in --tags, in the workspace's features, or in the `named` features.

    With `shipped=False`, the shipped features are not checked, because their tags import most of the library.
    `harmless` says that the selection matches some scenarios and no fault. It may then name a tag that no feature has
    yet, as in "not @skip", unless that looks like a typo.
    """
    parsed = [*features_of(features or workspace_dir() / "features"), *named]  # the runner reports unreadable files
    team_tags: set[str] = set()
    for file, feature in parsed:
        if not features and is_user_feature(file):
            team_tags.update(tags_in(feature))
    for expression in selection:
        names = tag_names_in_expressions([expression])
        if harmless:
            names = [word for word in names if _resembles_a_tag(word, team_tags)]
        require_known_tags(names, origin_of(expression), {*promise_ids_by_tag(), *team_tags})
    for file, feature in parsed:
        if is_user_feature(file) and not features:
            require_known_tags(filter(_resembles_safety_tag, tags_in(feature)), file.name)
        elif shipped or is_user_feature(file):
            require_known_tags(filter(None, tags_in(feature)), file.name)


def _resembles_a_tag(word: str, team_tags: Iterable[str]) -> bool:
    """Return whether a word is so close to a known tag or a promise id that it may be a typo."""
    known = [*(tag.name for tag in REGISTRY), *promises(), *promise_ids_by_tag(), *team_tags]
    similar = difflib.get_close_matches(word.lower(), [tag.lower() for tag in known], cutoff=0.75)
    return bool(similar or REQUIREMENT.fullmatch(word)) or _resembles_safety_tag(word)


def _resembles_safety_tag(tag: str) -> bool:
    """Return whether a tag resembles @disruptive, @destructive, @needs or @quarantine.

    A typo in one of those would let a scenario run that must be skipped, or must run alone.
    """
    fault_tags = [name for name in ("disruptive", "destructive") if abs(len(name) - len(tag)) <= 2]
    near = difflib.get_close_matches(tag.lower(), fault_tags, cutoff=0.8)
    return bool(near or re.match(r"needs?\.|quarantine\.until", tag.lower()))


def expand_tag_aliases(config: Any) -> Any:
    """Expand the aliases in the configuration's tag expression, in place, and return the configuration."""
    config.tag_expression = parse_selection(tag_syntax.expressions_of(config))
    return config


def parse_selection(expressions: Sequence[str], unexpanded: Collection[str] = ()) -> Any:
    """Return behave's tag expression for these --tags values. It excludes @nightly unless they mention it.

    An alias, which is a priority or a script's tag, also matches the tags that it stands for, unless it is among
    `unexpanded`.
    """
    aliases = promise_ids_by_tag()

    def expand_alias(match: re.Match[str]) -> str:
        name = match[0].removeprefix("@")
        if name not in aliases or name in unexpanded:
            return match[0]
        alternatives = " or ".join(f"@{tag}" for tag in (name, *aliases[name]))
        return f"({alternatives})"

    expanded = [re.sub(r"[^\s()]+", expand_alias, expression) for expression in expressions if expression]
    words = re.findall(r"[^\s()@]+", " ".join(expanded))
    if not any("nightly" in word and fnmatchcase("nightly", word) for word in words):
        expanded.append("not @nightly")
    return make_tag_expression(expanded, TagExpressionProtocol.V2)


def tags_in(feature: Any) -> list[str]:
    """Return all tags of a feature and of its rules, scenarios and Examples."""
    tags: list[str] = []
    for element in taggable_elements(feature):
        tags.extend(map(str, element.tags))
    return tags


def taggable_elements(feature: Any) -> list[Any]:
    """Return the feature and every element in it that can have tags."""
    examples: list[Any] = []
    for scenario in feature.walk_scenarios(with_outlines=True):
        examples.extend(getattr(scenario, "examples", ()))
    return [feature, *feature.rules, *feature.walk_scenarios(with_outlines=True), *examples]
