"""The scenarios that `holdfast profile check` finds would be skipped, and how it tells them."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass

from holdfast.profiles import Profile
from holdfast.profiles.stores import KINDS
from holdfast.runner.tags import Tag

OTHER_SHAPE = "they are written for another shape or kind of store"  # nothing in the profile can make these run
_SHAPES = ("leader", "no_leader", "no_failover", "external", "pods", "all_promises")
_NAMED = 3  # scenarios below one reason


@dataclass(frozen=True, slots=True)
class Skip:
    """One scenario that would not run."""

    promises: Sequence[str]  # or the title of its feature
    name: str = ""


def why_skipped(needs: Sequence[Tag], lack: Callable[[Tag], str], profile: Profile) -> str:
    """What a scenario lacks. Where it is not meant for this store, its other needs are not asked."""
    of_store = {tag: tag.name.rpartition(".")[2] for tag in needs if _is_of_store(tag, profile)}
    shapes = _SHAPES if profile.outside else (*_SHAPES, "fail_over")
    if any(lack(tag) for tag, part in of_store.items() if part in shapes):
        return OTHER_SHAPE
    first = [tag for tag, part in of_store.items() if part == "failover" and lack(tag)]
    return "; ".join(dict.fromkeys(filter(None, map(lack, first or needs))))


def _is_of_store(tag: Tag, profile: Profile) -> bool:
    word = tag.name.split(".")[1]
    return word in profile.nouns or word in KINDS


def lines(skipped: Mapping[str, Sequence[Skip]], running: Collection[str]) -> Iterator[str]:
    """A line for each reason. A scenario is named where its promises do not tell it from one that would run."""
    for reason, skips in skipped.items():
        if reason == OTHER_SHAPE:
            continue
        promises = dict.fromkeys(promise for one in skips for promise in one.promises)
        yield f"{len(skips)} would be skipped, because {reason}: {', '.join(promises)}"
        names = [*dict.fromkeys(one.name for one in skips if one.name and any(its in running for its in one.promises))]
        yield from (f'  "{name}"' for name in names[:_NAMED])
        if names[_NAMED:]:
            yield f"  and {len(names) - _NAMED} more"
    if others := skipped.get(OTHER_SHAPE):
        yield f"{len(others)} do not apply, because {OTHER_SHAPE}."
