"""Refuses to repeat a write that nothing removes, unless the profile allows test data on that website."""

from __future__ import annotations

import re

from holdfast.base.errors import unsafe_target
from holdfast.journeys.script import Script, Step
from holdfast.journeys.unique_ids import modifies_data
from holdfast.observer.agent.journeys.graphql import DOCUMENT
from holdfast.profiles import Profile
from holdfast.profiles.website import Web

_MUTATION = re.compile(r"\bmutation\b")


def lasting_writes(journey: Script) -> list[str]:
    """Return the texts of the actions that may store something, and have no `undone_by`."""
    phrases = []
    for step in journey.steps:
        writes = [journey.writes[index] for index in step["writes"]]
        if any(write.undo for write in writes):
            continue
        if writes or _may_store(step):
            phrases.append(writes[0].phrase if writes else step["sentence"])
    return list(dict.fromkeys(phrases))


def modifying_actions(journey: Script) -> list[str]:
    """Return the texts of the actions that may store or delete something."""
    return [
        step["sentence"] for step in journey.steps if step["writes"] or step["method"] == "DELETE" or _may_store(step)
    ]


def allows_lasting_writes(profile: Profile, site: Web) -> bool:
    """Return whether the profile opts in to test data that stays on this website."""
    return site.hostname in profile.allow.test_data


def opt_in_for(site: Web) -> str:
    """Return the line of a profile that allows test data to stay on this website."""
    return f'allow: {{test_data: {{"{site.hostname}": "<reason>"}}}}'


def require_writes_are_removed(profile: Profile, site: Web, journey: Script) -> None:
    """Raise Refusal if repeating the journey would leave records on the website without an opt-in."""
    phrases = lasting_writes(journey)
    if not phrases or allows_lasting_writes(profile, site):
        return
    is_shorthand = site.write is not None and phrases[0] in site.write.actions
    fix = "Set `write.remove`" if is_shorthand else "Give that action an `undone_by`"
    raise unsafe_target(
        f'The journey would repeat "{phrases[0]}" up to {profile.most_journeys:,} times at {site.hostname}, '
        "and nothing removes what that writes.",
        f"{fix}. If the data may stay, or the request stores nothing, add `{opt_in_for(site)}` to the profile.",
    )


def _may_store(step: Step) -> bool:
    """Return whether a request may store data, although its action has neither `confirmed_by` nor `undone_by`."""
    if not modifies_data(step) or step["method"] == "DELETE" or step["signs_in"] or step.get("signs_out"):
        return False
    statuses = step["expect"]["status"]
    expects_rejection = bool(statuses) and min(statuses) >= 400
    return not expects_rejection and not _is_graphql_query(step["json"])


def _is_graphql_query(body: object) -> bool:
    """Return whether a JSON body is a GraphQL request, or a batch of them, whose text shows that it only reads."""
    requests = body if isinstance(body, list) else [body]
    documents = [str(request.get("query", "")) if isinstance(request, dict) else "" for request in requests]
    return bool(documents) and all(DOCUMENT.match(text) and not _MUTATION.search(text) for text in documents)
