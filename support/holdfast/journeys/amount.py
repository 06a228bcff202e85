"""How many records the journeys of a profile write in one scenario, for `holdfast profile check`."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable, Iterator
from typing import Any

from holdfast.base.errors import Unknown
from holdfast.base.feature_files import features_that_may_run
from holdfast.base.paths import is_own
from holdfast.journeys import fresh, script, step_text
from holdfast.journeys.customer import Shared
from holdfast.journeys.script import Names, Script
from holdfast.observer.plan import LONGEST_S
from holdfast.profiles import Profile

_STEP = re.compile(rf"(again and again )?(?:{step_text.WHO}) (.+)")
_USUAL = 700  # attempts: 200 before the fault, 300 during one of half a minute, 200 after it
_JOBS_S = 60  # for which jobs usually come

Forecast = tuple[str, str, Script, int]  # website, the repeated sentence, its script, records of the other steps


def lines(profile: Profile) -> list[str]:
    """For the profile's journeys and those of the workspace's features; nothing when none writes."""
    most, found = profile.most_journeys, dict[tuple[str, str], tuple[int, int, str]]()
    for site, sentence, made, once in (*_shipped(profile), *_own(profile)):
        if each := records_of(made):
            told = each * most + once, each * min(most, _USUAL) + once, _staying(made)
            found[site, sentence] = max(told, found.get((site, sentence), told))
    for site, web in profile.web.items():
        if (work := web.background) and work.job:
            made = Script(web.actions, Names(Shared().name)).add(script.said_in(web.actions, work.job))
            top, usual = (records_of(made) * min(most, int(one / work.every_s)) for one in (LONGEST_S, _JOBS_S))
            found.setdefault((site, work.job), (top, usual, _staying(made)))
    if not found:
        return []
    return [
        "Records that one scenario writes (`most_journeys` limits them; twice as many if it cuts a node's power):",
        *(
            f'  {site}, "{sentence}": at most {top}, usually about {usual}{staying}'
            for (site, sentence), (top, usual, staying) in found.items()
        ),
    ]


def records_of(made: Script) -> int:
    """How many one pass may create: its writes, or its requests that change something, whichever is more."""
    return max(len(made.writes), sum(1 for step in made.steps if fresh.changes(step) and step["method"] != "DELETE"))


def _staying(made: Script) -> str:
    removed = all(one.undo for one in made.writes) and bool(made.writes)
    return "" if removed else "; nothing removes them"


def _shipped(profile: Profile) -> Iterator[Forecast]:
    for name, site in profile.web.items():
        if site.usual:
            actions, journey = site.usual
            first, again = (
                step_text.filled(
                    Script(actions, Names(Shared().name)), [script.said_in(actions, one) for one in some], [()], ""
                )
                for some in (journey.first, journey.again)
            )
            yield name, " and ".join(journey.again), again, records_of(first)


def _own(profile: Profile) -> Iterator[Forecast]:
    if not step_text.names([profile]):
        return
    own_features = [feature for file, feature in features_that_may_run() if is_own(file)]
    for scenario in (scenario for feature in own_features for scenario in feature.walk_scenarios()):
        done = list(_journeys(profile, scenario.all_steps))
        once = sum(records_of(made) for again, _, _, made in done if not again)
        yield from ((site, text, made, once) for again, site, text, made in done if again)


def _journeys(profile: Profile, steps: Iterable[Any]) -> Iterator[tuple[bool, str, str, Script]]:
    """Of each step that is made of actions: whether it is repeated, the website, the sentence and its script."""
    for step in steps:
        if found := _STEP.fullmatch(step.name):
            with contextlib.suppress(Unknown):  # another kind of step, or one that a run refuses
                site, said = step_text.understood(profile, found[2])
                actions = profile.web[site].actions
                rows = step_text.rows_of(step.table, actions, said)
                yield (
                    bool(found[1]),
                    site,
                    found[2],
                    step_text.filled(Script(actions, Names(Shared().name)), said, rows, ""),
                )
