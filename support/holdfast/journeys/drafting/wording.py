"""What a customer does with an operation, in the third person: "Create order" becomes "creates an order"."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import Protocol

_VERBS = frozenset(
    """accept activate add apply approve archive assign attach authenticate authorize block book browse buy calculate
    cancel change check clear clone close compare complete confirm convert copy count create deactivate decline delete
    describe disable dismiss download edit enable execute export fetch find finish follow fork generate get import
    invite join leave link list load lock log look make mark merge migrate modify move open order patch pay pin ping
    place post publish purge push put query read receive refresh refund register reject remove rename render reopen
    replace request reserve reset resolve restart restore resume retrieve retry return revoke run save schedule search
    send set show sign star start stop store submit subscribe sync test transfer trigger unblock unfollow unlink
    unlock unpin unstar unsubscribe update upload upsert validate verify view watch write""".split()  # noqa: SIM905
)
_OF_METHOD = {"get": "get", "post": "create", "put": "replace", "patch": "update", "delete": "delete"}
_INSTEAD = {"return": "get", "destroy": "delete"}  # what the server does, or nobody says
_NO_NOUN = frozenset(
    """a an the all any one my your me new data information about as at by for from in into of on out to up with if
    whether and or""".split()  # noqa: SIM905
)
_MOST_WORDS = 10
_MOST_LETTERS = 80


class Nameable(Protocol):
    """A request that needs a name. A segment of its path that has a brace is a parameter."""

    @property
    def method(self) -> str: ...
    @property
    def segments(self) -> Sequence[str]: ...
    @property
    def summary(self) -> str: ...
    @property
    def id(self) -> str: ...


def words(name: str) -> list[str]:
    """Of an identifier in any style."""
    return re.findall(r"[^\W_]+", re.sub(r"(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z]{2})", " ", name).lower())


def identifier(name: str) -> str:
    plain = re.sub(r"\W", "", "_".join(words(name)), flags=re.ASCII)[:40]
    return plain if re.match("[a-z]", plain) else f"item{plain}"


def unused(wanted: Iterable[str], taken: Sequence[str]) -> str:
    """The first that is free, else the first with a number."""
    first, *others = wanted
    numbered = (f"{first}_{number}" for number in range(2, len(taken) + 3))
    return next(one for one in (first, *others, *numbered) if one not in taken)


def singular(noun: str) -> str:
    for end, instead in ((r"(?<=[^aeiou])(?<!mov)(?<!cook)ies", "y"), (r"(?:(?<=ss|sh|ch|ro)|(?<=x)|(?<=tus))es", "")):
        if (found := re.sub(f"{end}$", instead, noun)) != noun:
            return found
    return re.sub(r"(?<=\w[^sui])s$", "", noun)


def nouns(operation: Nameable) -> list[str]:
    """The words of each segment of its path that is no parameter, version or prefix."""
    plain = (one for one in operation.segments if "{" not in one and not re.fullmatch(r"api|v\d[\w.]*", one))
    return [" ".join(words(one))[:_MOST_LETTERS].strip() for one in plain if words(one)]


def names(operation: Nameable) -> Iterator[str]:
    """Ever more of them, the best first: by its summary, by its id, by its path."""
    first_sentence = re.split(r"[.;:!?,](?:\s|$)|\n|\s-\s", operation.summary.strip())[0]
    summary = re.findall(r"[^\W_]+(?:['-][^\W_]+)*", re.sub(r"\([^()]*\)", "", first_sentence).lower())
    own = words(operation.id)
    if own[-1:] == [operation.method] and own[:1] == own[1:2]:  # FastAPI's: function, path and method
        own = own[1:]
    subjects = {singular(word) for one in nouns(operation) for word in one.split()}  # "order" is also a verb
    verbs = [place for place, word in enumerate(own) if _verb(word)]
    place = min(verbs, key=lambda place: singular(own[place]) in subjects, default=len(own))
    if len(summary) == 2 and singular(summary[0]) in subjects and _verb(summary[1]):
        summary.reverse()
    # repoListTags is about tags; in orders_list the subject comes first.
    said = [summary, [*own[place : place + 1], *(own[place + 1 :] or own[:place])]]
    found = [_sentence(one) for one in said if one[1:] and _verb(one[0]) and len(one) <= _MOST_WORDS]
    yield from (one for one in found if len(one) <= _MOST_LETTERS)
    *above, noun = nouns(operation) or ["start page"]
    single = operation.method == "post" or bool(re.search(r"(^|/)\{[^{}/]+\}$", "/".join(operation.segments)))
    usual = _sentence([_OF_METHOD[operation.method], *(singular(noun) if single else f"the {noun}").split()])
    yield usual
    if above:
        yield f"{usual} of the {singular(above[-1])}"
    for number in range(2, 1_000_000):
        yield f"{usual} variant {number}"


def _verb(word: str) -> str:
    """Its plain form; empty if it is none that is known."""
    forms = (word, word.removesuffix("s"), word.removesuffix("es"), re.sub("ies$", "y", word))
    return next((_INSTEAD.get(one, one) for one in forms if one in _VERBS or one in _INSTEAD), "")


def _third_person(verb: str) -> str:
    return f"{verb}es" if re.search("(s|sh|ch|x)$", verb) else re.sub("(?<=[^aeiou])y$", "ie", verb) + "s"


def _sentence(said: list[str]) -> str:
    verb, *rest = said
    start = [_third_person(_verb(verb))]
    if rest[2:] and rest[0] in ("or", "and") and _verb(rest[1]):
        start, rest = [*start, rest[0], _third_person(_verb(rest[1]))], rest[2:]
    thing = rest[: next((place for place, word in enumerate(rest) if word in _NO_NOUN), len(rest))]
    if rest[len(thing) :][:1] in (["data"], ["information"]):
        thing = []
    if thing and singular(thing[-1]) == thing[-1] and not any("'" in word for word in thing):
        start.append("an" if re.match("[aeio]|u(?!s[ae]|ni|rl)", thing[0]) else "a")
    return " ".join([*start, *rest])
