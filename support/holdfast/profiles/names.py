"""Checks the names by which the sections of a profile refer to each other.

They are read from the raw file, so that they are reported even when a section has other mistakes.
"""

from __future__ import annotations

import difflib
from collections import Counter
from collections.abc import Collection, Iterator
from itertools import product
from pathlib import Path
from typing import Any

from holdfast.base.paths import feature_dirs, shipped_dir
from holdfast.profiles.addresses import parse_address
from holdfast.profiles.stores import CACHE, DATABASE, KINDS, QUEUE

# Feature folders that run once for each matching store or website. See also `Profile.runs_per_entry`.
GENERAL_FOLDERS = (*KINDS, DATABASE, QUEUE, "web")

_MAX_SUGGESTION_CANDIDATES = 1000  # each candidate costs a few microseconds per mistake


def mistakes_in_names(body: Any) -> Iterator[str]:
    """Yield an error message for each duplicate name and each dangling reference in a raw profile."""
    locations: list[tuple[str, tuple[str, str]]] = []
    for kind in ("workloads", *KINDS):
        locations.extend((name, (kind, name)) for name in names_at(body, kind))
    entries = dict[str, tuple[str, ...]](locations)
    for name, location in locations:
        keys = KINDS[location[0]].section.companion_keys if location[0] in KINDS else {}
        entries |= {
            f"{name} {suffix}": (*location, key) for key, suffix in keys.items() if names_at(body, *location, key)
        }
    names = [*(name for name, _ in locations), *names_at(body, "web")]
    for name, times in Counter(names).items():
        if times > 1:
            yield f"{name} is the name of two entries. Rename one: each website, workload and store needs its own."
    outside = {name for name, location in locations if names_at(body, *location, "external")}
    entries = {name: location for name, location in entries.items() if name not in outside}
    paths_needing_pods = [*((*path, "reaches") for path in entries.values()), ("fault_proxy", "routes")]
    for path in (*paths_needing_pods, *(("web", site, "workloads") for site in names_at(body, "web"))):
        for name in sorted(outside.intersection(names_at(body, *path))):
            yield f"{'.'.join(path)}: {name} is outside the cluster, and only entries with pods belong here."
    known = [*entries, *outside]
    for path in entries.values():
        yield from unknown_name_errors(body, (*path, "reaches"), known)
    stores = [name for name, location in locations if location[0] in KINDS]
    for site in names_at(body, "web"):
        yield from unknown_name_errors(body, ("web", site, "workloads"), known)
        yield from unknown_name_errors(body, ("web", site, "background", "workers"), names_at(body, "workloads"))
        yield from _mistakes_in_uses(body, site, [*stores, *names_at(body, "workloads")])
    yield from unknown_name_errors(body, ("fault_proxy", "routes"), known)
    for kind in names_at(body, "promises"):
        if not body.get(kind) and _is_user_feature_folder(kind):
            continue
        if kind in (DATABASE, QUEUE) and not any(body.get(key) and _noun(key) == kind for key in KINDS):
            yield f"promises names {kind}, but the profile has none."
        elif kind in (*KINDS, "web") and not body.get(kind):
            yield f"promises names {kind}, but the profile has no section {kind}."
    yield from _promised_without_features(body)


def _is_user_feature_folder(name: str) -> bool:
    """Return whether the user has a feature folder whose name holdfast has since taken for a kind of store.

    Such a name under `promises` stays valid even if the profile has no store of that kind.
    """
    added_later = name == QUEUE or (name in KINDS and KINDS[name].section.all_promises)
    return added_later and _has_features({root / name for root in feature_dirs()} - _shipped_queue_folder())


def _noun(key: str) -> str:
    """Return the generic name of a kind of store, such as "database" for "postgres"."""
    return KINDS[key].section.noun


def nouns_in(body: Any) -> list[str]:
    """Return the generic names, such as "database", of the stores in a raw profile."""
    return [KINDS[key].section.noun for key in KINDS if names_at(body, key)]


def _promised_without_features(body: Any) -> Iterator[str]:
    """Yield an error for each store under `promises` that no feature tests, because a run would pass vacuously."""
    promised = names_at(body, "promises")
    for key in KINDS:
        if not names_at(body, key):
            continue
        noun = KINDS[key].section.noun
        folders = [folder for folder in promised if folder in (key, noun)]
        if not folders or (noun in (DATABASE, CACHE) and noun not in folders):
            continue
        paths = {root / folder for root, folder in product(feature_dirs(), folders)}
        skipped = set() if KINDS[key].section.all_promises else _shipped_queue_folder()
        if not _has_features(paths - skipped):
            yield (
                f"promises names {folders[0]}, but there is no feature for a {noun}, so nothing would test it. "
                f"Write one in features/{folders[0]}/; `holdfast steps {noun}` lists the available steps."
            )


def _mistakes_in_uses(body: Any, site: str, entries: Collection[str]) -> Iterator[str]:
    """Yield an error for each item of a website's `uses` that is neither one of these entries nor an address."""
    names = []
    for position, item in enumerate(names_at(body, "web", site, "uses"), 1):
        if [item] == names_at(body, "web", site, "workloads"):
            yield f"web.{site}.uses: {item} is the website itself. Name what it calls."
        elif item in entries or set(item).isdisjoint(":./@"):
            names.append(item)
        else:
            try:
                parse_address(item)
            except ValueError as error:
                yield f"web.{site}.uses: item {position} is no entry of the profile and no usable address: {error}."
    yield from unknown_name_errors({"web": {site: {"uses": names}}}, ("web", site, "uses"), entries, listed=True)


def _shipped_queue_folder() -> set[Path]:
    """Return a set that holds only holdfast's own folder of queue features."""
    return {shipped_dir() / "features" / QUEUE}


def _has_features(folders: Collection[Path]) -> bool:
    return any(any(folder.rglob("*.feature")) for folder in folders)


def unknown_name_errors(
    body: Any, path: tuple[str, ...], known: Collection[str], *, listed: bool = False
) -> Iterator[str]:
    """Yield an error for each name at a key path of the raw profile that is not `known`.

    It suggests the closest name. If there is none and `listed` is true, it lists the known names.
    """
    for name in names_at(body, *path):
        if name not in known:
            close = difflib.get_close_matches(name, known, n=1) if len(known) <= _MAX_SUGGESTION_CANDIDATES else []
            hint = ""
            if close:
                hint = f" Did you mean {close[0]!r}?"
            elif listed:
                hint = f" The profile has {', '.join(known) or 'none'}."
            yield f"{'.'.join(path)}: there is no {name!r}.{hint}"


def names_at(body: Any, *path: str) -> list[str]:
    """Return the keys of the mapping, or the items of the list, at a key path in raw YAML. Otherwise return []."""
    for key in path:
        body = body.get(key) if isinstance(body, dict) else None
    return list(map(str, body)) if isinstance(body, list | dict) else []
