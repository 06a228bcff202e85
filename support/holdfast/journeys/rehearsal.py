"""Finds, without a cluster, the steps of a scenario whose actions could not be done as they are written."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from holdfast.base.errors import Unknown
from holdfast.journeys import script, step_text
from holdfast.journeys.customer import Shared, lacking
from holdfast.journeys.script import Names, Script, Step
from holdfast.profiles import Profile

_OF_THE_WEBSITE = re.compile(r"\bthe website\b|^a (new version|version with .*) is released$")


def mistakes(profile: Profile, steps: Iterable[tuple[Any, Any]]) -> Iterator[str]:
    """A line for each; `steps` are behave's, each with its match."""
    shared, own = set[str](), dict[str, set[str]]()
    for step, match in steps:
        told = {one.name: one.value for one in match.arguments}
        name = step_text.name_of(told["who"])
        try:
            site, said = step_text.understood(profile, told["action"])
            actions = profile.web[site].actions
            made = step_text.filled(
                Script(actions, Names(Shared().name)), said, step_text.rows_of(step.table, actions, said), name
            )
            if "limit" in told:
                step_text.refuse_waiting(made)
            script.places(made.steps)
        except Unknown as wrong:
            yield f"{step.location}: {wrong}."
            continue
        # What the traffic keeps is of one attempt.
        ours, mine = (set(one) if _is_traffic(step) else one for one in (shared, own.setdefault(name, set())))
        for one in made.steps:
            lacks = list(_lacking([one], ours | mine))
            ours |= {*dict(one["values"]), *(("id", "uuid") if one["id"] else ())}
            (mine if one["signs_in"] else ours).update(one["keep"])
            for write in (made.writes[number] for number in one["confirms"]):
                lacks += [*_lacking(write.read, ours | mine), *_lacking(write.undo, ours | mine)]
            yield from (f"{step.location}: {lacking(*lack, actions)}." for lack in dict.fromkeys(lacks))


def misaimed(profile: Profile, steps: Sequence[tuple[Any, Any]], others: Iterable[Any]) -> Iterator[str]:
    """A line for each of the `others` that would break the first website while the traffic goes to another."""
    texts = [one.value for step, match in steps if _is_traffic(step) for one in match.arguments if one.name == "action"]
    try:
        site = step_text.understood(profile, texts[0])[0] if texts else ""
    except Unknown:  # one of the `mistakes`
        return
    served = profile.web[site].workloads if site else ()
    if not (served and profile.site.workloads) or set(served) & set(profile.site.workloads):
        return
    for step in others:
        if step.step_type == "when" and _OF_THE_WEBSITE.search(step.name):
            yield (
                f'{step.location}: "{step.name}" means the first website, "{next(iter(profile.web))}", but the '
                f'customers use "{site}". Put that first under `web`, or name the workload, as in "the {served[-1]}".'
            )


def _is_traffic(step: Any) -> bool:
    return bool(step.name.startswith("again and again "))


def _lacking(steps: Sequence[Step], known: set[str]) -> Iterator[tuple[str, str]]:
    """The sentence and the name of each value that these steps need and would not have."""
    for number, one in enumerate(steps):
        yield from ((one["sentence"], name) for name in script.needed(steps[: number + 1]) if name not in known)
        known = known | set(script.needed(steps[: number + 1]))
