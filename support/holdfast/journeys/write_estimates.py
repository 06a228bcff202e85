"""Estimates how many records a profile's journeys write in one scenario, for `holdfast profile check`."""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from holdfast.base.errors import Unknown
from holdfast.base.feature_files import features_that_may_run
from holdfast.base.paths import is_user_feature
from holdfast.journeys import script, step_text, unique_ids
from holdfast.journeys.customer import SharedCustomerState
from holdfast.journeys.lasting_writes import allows_lasting_writes, lasting_writes, opt_in_for
from holdfast.journeys.script import IdAllocator, Script
from holdfast.observer.plan import MAX_PROBE_RUN_S
from holdfast.profiles import Profile
from holdfast.profiles.actions import Action

_JOURNEY_STEP = re.compile(rf"(again and again )?(?:{step_text.CUSTOMER_PATTERN}) (.+)")
_TYPICAL_ATTEMPTS = 700  # 200 before the fault, 300 during a fault of 30 s, and 200 after it
_TYPICAL_JOB_TRAFFIC_S = 60  # how long a scenario usually submits background jobs

# The website, the text of the repeated actions, their script, and the number of records that other steps write.
WriteForecast = tuple[str, str, Script, int]


def describe_write_estimates(profile: Profile) -> list[str]:
    """Return report lines that estimate how many records each journey writes, or [] if no journey writes.

    This covers the journeys and background jobs in the profile, and the journeys in the workspace's feature files.
    """
    max_attempts = profile.most_journeys
    estimates: dict[tuple[str, str], tuple[int, int, str]] = {}
    for site_name, text, journey, other_records in (
        *_forecasts_from_profile(profile),
        *_forecasts_from_features(profile),
    ):
        if per_attempt := max_records_per_attempt(journey):
            maximum = per_attempt * max_attempts + other_records
            typical = per_attempt * min(max_attempts, _TYPICAL_ATTEMPTS) + other_records
            estimate = maximum, typical, _cleanup_warning(profile, site_name, journey)
            estimates[site_name, text] = max(estimate, estimates.get((site_name, text), estimate))
    for site_name, site in profile.web.items():
        background = site.background
        if background and background.job:
            job = Script(site.actions, IdAllocator(SharedCustomerState().generate_id)).add(
                script.parse_action_call(site.actions, background.job)
            )
            maximum = max_records_per_attempt(job) * min(max_attempts, int(MAX_PROBE_RUN_S / background.every_s))
            typical = max_records_per_attempt(job) * min(max_attempts, int(_TYPICAL_JOB_TRAFFIC_S / background.every_s))
            estimates.setdefault(
                (site_name, background.job), (maximum, typical, _cleanup_warning(profile, site_name, job))
            )
    report = []
    for (site_name, text), (maximum, typical, warning) in estimates.items():
        report.append(f'  {site_name}, "{text}": at most {maximum}, usually about {typical}{warning}')
    for name, client in profile.clients.items():
        if not client.read_only:
            report.append(f'  the client "{name}": at most {max_attempts}{_client_warning(profile, name)}')
    heading = "Records that one scenario writes (`most_journeys` limits them; twice as many if it cuts a node's power):"
    return [heading, *report] if report else []


def _client_warning(profile: Profile, name: str) -> str:
    if profile.clients[name].undone_by:
        return ""
    if name in profile.allow.test_data:
        return "; nothing removes them"
    return "; nothing removes them, so a run refuses this client without `read_only` or `allow.test_data`"


def max_records_per_attempt(journey: Script) -> int:
    """Return the maximum number of records that one run of the script may create.

    That is the number of its declared writes, or of its modifying requests other than DELETE, whichever is larger.
    """
    modifying_steps = [step for step in journey.steps if unique_ids.modifies_data(step) and step["method"] != "DELETE"]
    return max(len(journey.writes), len(modifying_steps))


def _cleanup_warning(profile: Profile, site_name: str, journey: Script) -> str:
    """Return a suffix for the report line that warns of records left behind, or "" if every write is undone."""
    if not lasting_writes(journey):
        return ""
    site = profile.web[site_name]
    if allows_lasting_writes(profile, site):
        return "; nothing removes them"
    return f"; nothing removes them, so a run refuses this journey without `{opt_in_for(site)}`"


def _build_script(actions: Mapping[str, Action], action_texts: Iterable[str]) -> Script:
    """Return a script that performs each of the named actions once."""
    calls = [script.parse_action_call(actions, text) for text in action_texts]
    return step_text.add_actions(Script(actions, IdAllocator(SharedCustomerState().generate_id)), calls, [()], "")


def _forecasts_from_profile(profile: Profile) -> Iterator[WriteForecast]:
    """Yield the default journey of each website, with the number of records that its setup actions write."""
    for site_name, site in profile.web.items():
        if site.default_journey:
            actions, journey = site.default_journey
            setup = _build_script(actions, journey.first)
            repeated = _build_script(actions, journey.again)
            yield site_name, " and ".join(journey.again), repeated, max_records_per_attempt(setup)


def _forecasts_from_features(profile: Profile) -> Iterator[WriteForecast]:
    """Yield each repeated journey in the user's features, with the number of records that one-time steps add to it."""
    if not step_text.all_action_names([profile]):
        return
    user_features = [feature for file, feature in features_that_may_run() if is_user_feature(file)]
    for feature in user_features:
        for scenario in feature.walk_scenarios():
            journeys = list(_parse_journey_steps(profile, scenario.all_steps))
            other_records = sum(
                max_records_per_attempt(journey) for is_repeated, _, _, journey in journeys if not is_repeated
            )
            for is_repeated, site_name, text, journey in journeys:
                if is_repeated:
                    yield site_name, text, journey, other_records


def _parse_journey_steps(profile: Profile, steps: Iterable[Any]) -> Iterator[tuple[bool, str, str, Script]]:
    """Yield (is repeated, website, text of the actions, script) for each Gherkin step that names profile actions."""
    for step in steps:
        if match := _JOURNEY_STEP.fullmatch(step.name):
            with contextlib.suppress(Unknown):  # another kind of step, or an invalid one, which a run would reject
                site_name, calls = step_text.parse_actions(profile, match[2])
                actions = profile.web[site_name].actions
                rows = step_text.parse_table_rows(step.table, actions, calls)
                journey = step_text.add_actions(
                    Script(actions, IdAllocator(SharedCustomerState().generate_id)), calls, rows, ""
                )
                yield bool(match[1]), site_name, match[2], journey
