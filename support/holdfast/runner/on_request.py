"""Leaves out the shipped scenarios tagged @on-request, unless the profile or --tags names their promise.

These scenarios break more than the others. So a broad selection, such as `--tags @disruptive` or none at all, must not
begin to run them after an upgrade.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any

from behave.tag_expression import TagExpressionProtocol, make_tag_expression
from behave.tag_expression.model import And, Literal, Not, Or

from holdfast.base.feature_files import features_of, features_of_systems, team_features
from holdfast.base.paths import is_user_feature
from holdfast.profiles import Profile
from holdfast.runner.feature_targets import target_of_feature
from holdfast.runner.order import is_scenario_selected
from holdfast.runner.reading import tag_syntax
from holdfast.runner.tags import promise_ids, tags_in

TAG = "on-request"
REASON = "they run only if `also_promises` in the profile or --tags names them"


def is_left_out(scenario: Any, requested: Collection[str]) -> bool:
    """Return whether a scenario runs only on request, and none of its promises is among the requested ids."""
    tags = set(map(str, scenario.effective_tags))
    if TAG not in tags or not tags.isdisjoint(requested):
        return False
    if is_user_feature(scenario.filename):  # the tag may be the team's own, unless this is a copy of a shipped scenario
        return not tags.isdisjoint(promises_on_request())
    return True


def promises_on_request(systems: Collection[str] | None = None) -> set[str]:
    """Return the ids of the shipped promises that run only on request, of these systems or else of all."""
    ids: set[str] = set()
    for _, feature in features_of() if systems is None else features_of_systems(systems):
        for scenario in feature.walk_scenarios():
            if TAG in scenario.effective_tags and not is_user_feature(scenario.filename):
                ids.update(promise_ids(map(str, scenario.effective_tags)))
    return ids


def deselect_unrequested(features: Iterable[Any], profiles: Mapping[str, Profile], config: Any) -> list[str]:
    """Deselect the scenarios that nobody has asked for. Return the ids of those that would otherwise have run.

    Each feature must already be bound to its target.
    """
    if config.userdata.getbool("only_failed"):  # it runs only what an earlier run was asked for
        return []
    features = list(features)
    selected_ids = _ids_named_by(config)
    shipped_ids = selected_ids - _team_tags(features) if selected_ids else set()
    left_out: set[str] = set()
    for feature in features:
        profile = profiles.get(target_of_feature(feature).profile)
        requested = set(profile.also_promises if profile else [])
        requested |= selected_ids if is_user_feature(feature.filename) else shipped_ids
        for scenario in feature.walk_scenarios():  # also those not selected now: a team's hook may change the selection
            if is_left_out(scenario, requested):
                if profile and is_scenario_selected(scenario, config):
                    left_out.update(promise_ids(map(str, scenario.effective_tags)))
                scenario.mark_skipped()
    return sorted(left_out)


def _ids_named_by(config: Any) -> set[str]:
    """Return the promise ids that --tags asks for. Wildcards, aliases and negated ids do not count."""
    names: list[str] = []
    for text in filter(None, tag_syntax.expressions_of(config)):
        names.extend(_wanted_tags(make_tag_expression(text, TagExpressionProtocol.V2)))
    return set(promise_ids(names))


def _wanted_tags(expression: Any, *, negated: bool = False) -> Iterator[str]:
    """Yield the tags that a parsed tag expression names without negating them."""
    if isinstance(expression, Not):
        yield from _wanted_tags(expression.term, negated=not negated)
    elif isinstance(expression, And | Or):
        for term in expression.terms:
            yield from _wanted_tags(term, negated=negated)
    elif isinstance(expression, Literal) and not negated:
        yield expression.name


def _team_tags(features: Iterable[Any]) -> set[str]:
    """Return the tags of the team's own features. If one equals a shipped id, --tags means the team's scenario."""
    tags: set[str] = set()
    for feature in (*features, *(feature for _, feature in team_features())):
        if is_user_feature(feature.filename):
            tags.update(tags_in(feature))
    return tags
