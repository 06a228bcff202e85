"""Merges the journey of a recording into the matching website of a discovered profile."""

from __future__ import annotations

import contextlib
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

import yaml
from pydantic import ValidationError

from holdfast.discovery.kinds import KINDS
from holdfast.journeys.drafting.writer import DraftedWebsite, render_actions, render_left_out
from holdfast.profiles.stores import DATABASE, StoreSection


@dataclass(frozen=True, slots=True)
class MergedProfile:
    """A discovered profile with the recorded actions merged in."""

    profile: str
    url: str  # of the discovered website: the recording may come from another installation
    feature: str  # a sample feature file; empty without a journey, or without one database whose primary can crash


def merge_into_profile(discovered: str, recorded: DraftedWebsite) -> MergedProfile | None:
    """Insert the recorded actions into the YAML text of a discovered profile.

    They go under the website with the recorded host, or else under the only website. Return None if that is ambiguous.
    """
    profile = yaml.safe_load(discovered) or {}
    sites = profile.get("web", {})
    same_host = [
        name for name, site in sites.items() if urlsplit(site["url"]).hostname == urlsplit(recorded.url).hostname
    ]
    candidates = same_host or list(sites)
    if len(candidates) != 1:
        return None
    (name,) = candidates
    entry = _yaml_child(_yaml_child(yaml.compose(discovered), "web"), name)
    lines = discovered.splitlines()
    start = entry.start_mark.line
    if entry.flow_style:  # `name: {...}` on one line
        key = lines[start][: entry.start_mark.column].rstrip()
        block = yaml.safe_dump(sites[name], sort_keys=False).splitlines()
        lines[start : start + 1] = [key, *(f"    {line}" for line in block)]
        end = start + 1 + len(block)
    else:
        end = entry.end_mark.line
    lines[end:end] = render_actions(recorded)

    databases = []
    for kind in KINDS:
        if profile.get(kind) and KINDS[kind].section.noun == DATABASE:
            databases += [(KINDS[kind].section, database) for database in profile[kind].values()]
    has_scenario = recorded.scenario and len(databases) == 1 and _has_primary_pod(*databases[0])
    feature = "\n".join([*recorded.scenario, ""]) if has_scenario else ""
    return MergedProfile("\n".join([*lines, *render_left_out(recorded), ""]), sites[name]["url"], feature)


def _has_primary_pod(section: type[StoreSection], entry: dict[str, Any]) -> bool:
    """Return whether a database in the profile has a primary that runs inside the cluster."""
    with contextlib.suppress(ValidationError):  # for example, the user has yet to fill in a password
        if not section.model_validate(entry).has_leader:
            return False
    return "external" not in entry


def _yaml_child(node: Any, key: str) -> Any:
    """Return the node under `key` in a YAML mapping node."""
    return next(value for name, value in node.value if name.value == key)
