"""Gives each attempt an {id} and a {uuid} of its own, where it would send those of an earlier step again and again.

A website that knows a request by them replays its first answer, also while its database is down.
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

_NAMES = {"id", "uuid"}


def changes(step: Step) -> bool:
    """Whether it may change something at the website, other than by signing in."""
    return step["method"] not in ("GET", "HEAD", "OPTIONS") and not step.get("grants")


def variants(steps: Sequence[Step], new: Callable[[], str]) -> Iterator[list[Step]]:
    """The steps with both new, with a new {uuid}, and as they are: the first that the website accepts is meant.

    A name in a URL or a sign-in stays, since it says which record is meant.
    """
    borrowing = list(takewhile(lambda step: SEQ not in step["id"], steps))
    own = steps[len(borrowing) :]
    sent = {name for step in filter(changes, borrowing) for name in _used(step, _request(step))}
    posted = {name for step in borrowing if step["method"] == "POST" for name in _used(step, _request(step))}
    meant = {
        name
        for step in borrowing
        for name in _used(step, _request(step) if step.get("grants") else [step["target"], step["query"]])
    }
    if "id" in sent & posted and not _NAMES & meant:
        name = new()
        yield [*({**step, "id": name} for step in borrowing), *own]
    if "uuid" in sent - meant:
        name = new()
        yield [*({**step, "uuid": name} for step in borrowing), *own]
    yield list(steps)


def refuse_one_key(steps: Sequence[Step]) -> None:
    """Raise Unknown if every attempt would send the same idempotency key."""
    varying_names: set[str] = set()
    for step in steps:
        if SEQ in step["id"]:
            varying_names.update(_NAMES)
        elif step.get("uuid"):
            varying_names.add("uuid")
        if changes(step):
            _require_varying_key(step, varying_names)
        varying_names.update(step["keep"])


def _require_varying_key(step: Step, varying_names: set[str]) -> None:
    for header, value in step["headers"].items():
        if "idempoten" in header.lower() and value and varying_names.isdisjoint(_used(step, value)):
            headline = (
                f'every attempt of "{step["sentence"]}" would send the same {header}, '
                "so the website could repeat its first answer"
            )
            remedy = f'Write {header}: "{{uuid}}", and use {{uuid}} for nothing else.'
            raise Unknown(Explanation(headline, remedies=[remedy]))


def _request(step: Step) -> dict[str, Any]:
    return {key: one for key, one in step.items() if key not in ("values", "sentence", "expect", "keep")}


def _used(step: Step, part: Any) -> set[str]:
    """The names in a part of a step, also those behind its `values`."""
    found = set(placeholders(part))
    for name, value in reversed(step["values"]):
        found |= set(placeholders(value)) if name in found else set()
    return found
