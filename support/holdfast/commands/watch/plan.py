"""Chooses the traffic that a watch measures, and writes a feature file for each, and one for the existing data.

They use the hooks and steps in `project/`, so that the team's own do not run during a release. No Python file is
written, because a service that mounts the workspace may restart when one appears.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from pathlib import Path

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.files import write_atomically
from holdfast.facts.existing_data import WATCH_FOLDER
from holdfast.profiles import Profile
from holdfast.profiles.watch import NO_SERVICE_REASON, WatchLimits
from holdfast.runner.feature_targets import FeatureTarget, target_of_entry


@dataclass(frozen=True, slots=True)
class TrafficKind:
    """One kind of traffic, in the words of its scenario."""

    name: str
    scenario: str
    given: str


PAGES = TrafficKind("pages", "Pages are served during the change", "holdfast keeps requesting the page")
JOURNEY = TrafficKind("journey", "The journey works during the change", "holdfast keeps repeating the journey")
CLIENT = TrafficKind("client", "The client works during the change", "holdfast keeps running the client")
WRITES = TrafficKind("writes", "Writes are accepted during the change", "holdfast keeps writing to the store")


@dataclass(frozen=True, slots=True)
class WatchedTraffic:
    """The traffic of one scenario."""

    target: FeatureTarget
    kind: TrafficKind
    writes: bool
    section: str  # the profile's key, such as "web"; as the feature's folder, it names the target in the report
    signs_in: bool = False

    def __str__(self) -> str:
        return f"{self.target} ({self.kind.name})"


@dataclass(frozen=True, slots=True)
class WatchedData:
    """The scenario that compares the `existing_data` of one profile. It sends no traffic."""

    target: FeatureTarget
    section: str = WATCH_FOLDER

    def __str__(self) -> str:
        return str(self.target)


type WatchedScenario = WatchedTraffic | WatchedData

_DATA_FEATURE = """Feature: A watched change

  Scenario: The existing data survives the change
    Given holdfast has read the existing data
    When the change is over and the test data is removed
    Then the existing data is unchanged
"""


def plan_scenarios(profiles: Mapping[str, Profile]) -> dict[str, WatchedScenario]:
    """Return all scenarios of a watch, by the name of their feature file."""
    planned: dict[str, WatchedScenario] = {**plan_traffic(profiles)}
    for number, (name, profile) in enumerate(profiles.items(), 1):
        if profile.existing_data:
            target = replace(target_of_entry(profiles, name, "existing data"), entry="")
            planned[f"existing-data-{number}.feature"] = WatchedData(target)
    return planned


def plan_traffic(profiles: Mapping[str, Profile]) -> dict[str, WatchedTraffic]:
    """Return all traffic of these profiles, by the name of its feature file."""
    planned: dict[str, WatchedTraffic] = {}
    for name, profile in profiles.items():
        for entry, kind, writes in _traffic_of(profile):
            target = target_of_entry(profiles, name, entry)
            stem = re.sub(r"\W+", "-", f"{target} {kind.name}").lower()
            while f"{stem}.feature" in planned:
                stem += "-2"
            section = {WRITES: profile.kind_of(entry), CLIENT: "client"}.get(kind, "web")
            signs_in = kind is JOURNEY and any(
                action.sign_in or action.signs_in for action in profile.web[entry].actions.values()
            )
            planned[f"{stem}.feature"] = WatchedTraffic(target, kind, writes, section, signs_in)
    return planned


def _traffic_of(profile: Profile) -> Iterator[tuple[str, TrafficKind, bool]]:
    for name, site in profile.web.items():
        yield name, PAGES, False
        if site.default_journey:
            yield name, JOURNEY, site.has_write
    for name, client in profile.clients.items():
        yield name, CLIENT, bool(client.confirmed_by)
    for name in _stores_to_write_to(profile):
        if not _why_no_writes(profile, name):
            yield name, WRITES, True


def _stores_to_write_to(profile: Profile) -> list[str]:
    """Return the stores that the profile opts in. Without a website, direct writes are what its customers send."""
    if profile.watch.write_to is None:
        return [] if profile.web else list(profile.stores)
    return [name for name in profile.stores if name in profile.watch.write_to]


def require_writable_stores(profile: Profile) -> None:
    """Raise Refusal if `watch.write_to` names a store that a watch cannot write to."""
    for name in profile.watch.write_to or ():
        if reason := _why_no_writes(profile, name):
            problem = f'A watch cannot write to the store "{name}": {reason}.'
            raise Refusal(problem, "Change that, or remove the store from `watch.write_to`.", ExitCode.USAGE)


def _why_no_writes(profile: Profile, name: str) -> str:
    if store := profile.external_stores.get(name):
        return profile.allow.why_no_test_data(store.name)
    if profile.stores[name].is_reached_by_pod_ip:
        return NO_SERVICE_REASON
    return profile.why_no_test_data_in(name)


def describe_omissions(profile: Profile) -> Iterator[str]:
    """Yield sentences that name every store in the profile that a watch does not write to."""
    chosen = _stores_to_write_to(profile)
    for name in chosen:
        if reason := _why_no_writes(profile, name):
            yield f'The store "{name}" is not measured: {reason}.'
    if others := [f'"{name}"' for name in profile.stores if name not in chosen]:
        stores = f"the store {others[0]}" if len(others) == 1 else f"the stores {', '.join(others)}"
        yield f"holdfast did not write directly to {stores}. To measure a store itself, list it in `watch.write_to`."


def feature_text(scenario: WatchedScenario, limits: WatchLimits) -> str:
    """Return the feature of one scenario."""
    return _DATA_FEATURE if isinstance(scenario, WatchedData) else _traffic_feature(scenario, limits)


def _traffic_feature(traffic: WatchedTraffic, limits: WatchLimits) -> str:
    checks = ["each confirmed write is read back"] if traffic.writes else []
    if traffic.signs_in:  # before the failed requests, which it explains
        checks.append("customers stay signed in")
    checks.append(f"outages are limited to {limits.max_downtime}" if limits.max_downtime else "outages are reported")
    checks.append(f"failures are limited to {limits.max_failed}" if limits.max_failed else "failures are reported")
    if limits.max_latency:
        checks.append(f"p95 latency is limited to {limits.max_latency}")
    checks.append(f"the change has settled within {limits.settle_timeout}")
    lines = [
        "Feature: A watched change",
        "",
        f"  Scenario: {traffic.kind.scenario}",
        f"    Given {traffic.kind.given}",
        "    When the watched change is made",
        f"    Then {checks[0]}",
        *(f"    And {check}" for check in checks[1:]),
    ]
    return "\n".join(lines) + "\n"


def write_features(
    folder: Path, planned: Mapping[str, WatchedScenario], limits: Mapping[str, WatchLimits]
) -> list[Path]:
    """Write the feature files into a folder, and return them. `limits` has those of each profile."""
    return [
        write_atomically(folder / scenario.section / name, feature_text(scenario, limits[scenario.target.profile]))
        for name, scenario in planned.items()
    ]
