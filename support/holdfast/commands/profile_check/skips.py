"""Explains which scenarios a run would skip, for `holdfast profile check`."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass

from holdfast.profiles import Profile
from holdfast.profiles.stores import KINDS
from holdfast.runner.tags import Tag

OTHER_TOPOLOGY = "they are written for another topology or kind of store"  # nothing in the profile can make these run
_TOPOLOGY_NEEDS = ("leader", "no_leader", "no_failover", "external", "pods", "all_promises")
_MAX_NAMES_PER_REASON = 3


@dataclass(frozen=True, slots=True)
class Skip:
    """One scenario that would not run."""

    promises: Sequence[str]  # or the title of its feature
    name: str = ""


def why_skipped(needs: Sequence[Tag], unmet_need: Callable[[Tag], str], profile: Profile) -> str:
    """Return why a scenario with these `@needs` tags would be skipped, or "" if it would run.

    `unmet_need` explains one tag. If the scenario is for another kind of store, its other tags are not checked.
    """
    store_needs = {tag: tag.name.rpartition(".")[2] for tag in needs if _is_store_tag(tag, profile)}
    topology_needs = _TOPOLOGY_NEEDS if profile.external_stores else (*_TOPOLOGY_NEEDS, "fail_over")
    if any(unmet_need(tag) for tag, need in store_needs.items() if need in topology_needs):
        return OTHER_TOPOLOGY
    unmet_failover = [tag for tag, need in store_needs.items() if need == "failover" and unmet_need(tag)]
    return "; ".join(dict.fromkeys(filter(None, map(unmet_need, unmet_failover or needs))))


def _is_store_tag(tag: Tag, profile: Profile) -> bool:
    """Return whether a `@needs` tag is about a store, as in `@needs.database.failover`."""
    word = tag.name.split(".")[1]
    return word in profile.nouns or word in KINDS


def lines(skipped: Mapping[str, Sequence[Skip]], running: Collection[str]) -> Iterator[str]:
    """Yield a line for each skip reason, with the affected promises.

    A scenario is also listed by name if one of its promises is among those that are still `running`.
    """
    for reason, skips in skipped.items():
        if reason == OTHER_TOPOLOGY:
            continue
        promises: dict[str, None] = {}
        names: list[str] = []
        for skip in skips:
            promises.update(dict.fromkeys(skip.promises))
            if skip.name and skip.name not in names and any(promise in running for promise in skip.promises):
                names.append(skip.name)
        yield f"{len(skips)} would be skipped, because {reason}: {', '.join(promises)}"
        yield from (f'  "{name}"' for name in names[:_MAX_NAMES_PER_REASON])
        if names[_MAX_NAMES_PER_REASON:]:
            yield f"  and {len(names) - _MAX_NAMES_PER_REASON} more"
    if others := skipped.get(OTHER_TOPOLOGY):
        yield f"{len(others)} do not apply, because {OTHER_TOPOLOGY}."
