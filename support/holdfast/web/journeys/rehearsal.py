"""Finds, without a cluster, the steps of a scenario whose actions could not be done as they are written."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Any

from holdfast.base.waiting import Unknown
from holdfast.profiles import Profile
from holdfast.web.journeys import doing, script
from holdfast.web.journeys.customer import Shared, lacking
from holdfast.web.journeys.script import Names, Script


def mistakes(profile: Profile, steps: Iterable[tuple[Any, Any]]) -> Iterator[str]:
    """A line for each; `steps` are behave's, each with its match."""
    shared, own = set[str](), dict[str, set[str]]()
    for step, match in steps:
        told = {one.name: one.value for one in match.arguments}
        name = doing.name_of(told["who"])
        try:
            site, said = doing.understood(profile, told["action"])
            actions = profile.web[site].actions
            made = doing.filled(
                Script(actions, Names(Shared().name)), said, doing.rows_of(step.table, actions, said), name
            )
            if "limit" in told:
                doing.refuse_waiting(made)
        except Unknown as wrong:
            yield f"{step.location}: {wrong}."
            continue
        for one in made.steps:
            mine = own.setdefault(name, set())
            lacks = (value for value in script.needed([one]) if value not in shared | mine)
            yield from (
                f"{step.location}: {lacking(one['sentence'], value, actions)}." for value in dict.fromkeys(lacks)
            )
            shared |= {*dict(one["values"]), *(("id", "uuid") if one["id"] else ())}
            (mine if one["signs_in"] else shared).update(one["keep"])
