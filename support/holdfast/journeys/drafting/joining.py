"""Puts the journey of a recording below its website in a discovered profile."""

from __future__ import annotations

import contextlib
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

import yaml
from pydantic import ValidationError

from holdfast.discovery.kinds import KINDS
from holdfast.journeys.drafting.writer import Website, actions_of, left_out_of
from holdfast.profiles.stores import DATABASE, StoreSection


@dataclass(frozen=True, slots=True)
class Joined:
    profile: str
    url: str  # of the discovered website: the recording may be of another installation
    feature: str  # empty: the recording has no journey, or "the leading database" would not name one that can crash


def joined(discovered: str, recorded: Website) -> Joined | None:
    """None unless one website has the recorded host, or is the only one."""
    profile = yaml.safe_load(discovered) or {}
    sites = profile.get("web", {})
    named = [name for name, site in sites.items() if urlsplit(site["url"]).hostname == urlsplit(recorded.url).hostname]
    if len(fitting := named or list(sites)) != 1:
        return None
    (name,) = fitting
    entry = _below(_below(yaml.compose(discovered), "web"), name)
    lines, first = discovered.splitlines(), entry.start_mark.line
    if entry.flow_style:  # `name: {...}` on one line
        key = lines[first][: entry.start_mark.column].rstrip()
        own = yaml.safe_dump(sites[name], sort_keys=False).splitlines()
        lines[first : first + 1] = [key, *(f"    {line}" for line in own)]
        after = first + 1 + len(own)
    else:
        after = entry.end_mark.line
    lines[after:after] = actions_of(recorded)
    sections = [(KINDS[key].section, profile[key]) for key in KINDS if profile.get(key)]
    databases = [(kind, one) for kind, entries in sections if kind.noun == DATABASE for one in entries.values()]
    has_scenario = recorded.scenario and len(databases) == 1 and _has_a_leading_pod(*databases[0])
    feature = "\n".join([*recorded.scenario, ""]) if has_scenario else ""
    return Joined("\n".join([*lines, *left_out_of(recorded), ""]), sites[name]["url"], feature)


def _has_a_leading_pod(section: type[StoreSection], entry: dict[str, Any]) -> bool:
    with contextlib.suppress(ValidationError):  # a password is still to be filled in, say
        if not section.model_validate(entry).has_leader:
            return False
    return "external" not in entry


def _below(node: Any, key: str) -> Any:
    return next(value for name, value in node.value if name.value == key)
