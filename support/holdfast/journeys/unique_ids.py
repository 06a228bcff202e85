"""Gives each attempt a new {id} and {uuid} where it would otherwise keep sending those of an earlier step.

A website that deduplicates requests by these values would replay its first response, even while its database is down.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from itertools import takewhile
from typing import Any

from holdfast.base.errors import Unknown
from holdfast.base.explanation import Explanation
from holdfast.journeys.script import Step
from holdfast.observer.agent.journeys.performer import SEQ
from holdfast.profiles.actions import placeholders

_ID_PLACEHOLDERS = {"id", "uuid"}


def modifies_data(step: Step) -> bool:
    """Return whether the request may modify data on the website. Signing in does not count."""
    return step["method"] not in ("GET", "HEAD", "OPTIONS") and not step.get("grants")


def id_variants(steps: Sequence[Step], generate_id: Callable[[], str]) -> Iterator[list[Step]]:
    """Yield versions of the steps to try in turn: with a new {id} and {uuid}, with only a new {uuid}, and unchanged.

    The caller uses the first version that the website accepts. An id in a URL or a sign-in is never replaced,
    because it refers to an existing record.
    """
    reusing_steps = list(takewhile(lambda step: SEQ not in step["id"], steps))
    remaining_steps = steps[len(reusing_steps) :]
    in_modifications: set[str] = set()
    in_posts: set[str] = set()
    references: set[str] = set()
    for step in reusing_steps:
        names = _placeholders_used(step, _request_fields(step))
        if modifies_data(step):
            in_modifications |= names
        if step["method"] == "POST":
            in_posts |= names
        if step.get("grants"):
            references |= names
        else:
            references |= _placeholders_used(step, [step["target"], step["query"]])
    if "id" in in_modifications & in_posts and _ID_PLACEHOLDERS.isdisjoint(references):
        new_id = generate_id()
        yield [*({**step, "id": new_id} for step in reusing_steps), *remaining_steps]
    if "uuid" in in_modifications - references:
        new_id = generate_id()
        yield [*({**step, "uuid": new_id} for step in reusing_steps), *remaining_steps]
    yield list(steps)


def reject_constant_idempotency_key(steps: Sequence[Step]) -> None:
    """Raise Unknown if every attempt would send the same idempotency key."""
    varying_names: set[str] = set()
    for step in steps:
        if SEQ in step["id"]:
            varying_names.update(_ID_PLACEHOLDERS)
        elif step.get("uuid"):
            varying_names.add("uuid")
        if modifies_data(step):
            _require_varying_key(step, varying_names)
        varying_names.update(step["keep"])


def _require_varying_key(step: Step, varying_names: set[str]) -> None:
    """Raise Unknown if an idempotency header uses none of the placeholders that change between attempts."""
    for header, value in step["headers"].items():
        if "idempoten" in header.lower() and value and varying_names.isdisjoint(_placeholders_used(step, value)):
            headline = (
                f'every attempt of "{step["sentence"]}" would send the same {header}, '
                "so the website could replay its first response without doing any work"
            )
            remedy = f'Write {header}: "{{uuid}}", and use {{uuid}} for nothing else.'
            raise Unknown(Explanation(headline, remedies=[remedy]))


def _request_fields(step: Step) -> dict[str, Any]:
    """Return the fields of a step that define the HTTP request to send."""
    return {key: value for key, value in step.items() if key not in ("values", "sentence", "expect", "keep")}


def _placeholders_used(step: Step, template: Any) -> set[str]:
    """Return the placeholder names that a template uses, directly or through the step's `values`."""
    names = set(placeholders(template))
    for name, value in reversed(step["values"]):
        if name in names:
            names.update(placeholders(value))
    return names
