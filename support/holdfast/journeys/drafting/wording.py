"""Names actions in the third person: the operation "Create order" becomes "creates an order"."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from itertools import takewhile
from typing import Protocol

_VERBS = frozenset(
    """accept activate add apply approve archive assign attach authenticate authorize block book browse buy calculate
    cancel change check clear clone close compare complete confirm convert copy count create deactivate decline delete
    describe disable dismiss download edit enable execute export fetch find finish follow fork generate get import
    invite join leave link list load lock log look make mark merge migrate modify move open order patch pay pin ping
    place post publish purge push put query read receive refresh refund register reject remove rename render reopen
    replace request reserve reset resolve restart restore resume retrieve retry return revoke run save schedule search
    send set show sign star start stop store submit subscribe sync test transfer trigger unblock unfollow unlink
    unlock unpin unpublish unstar unsubscribe update upload upsert validate verify view watch write
    flush revert toggle wipe""".split()  # noqa: SIM905
)
_VERB_BY_METHOD = {"get": "get", "post": "create", "put": "replace", "patch": "update", "delete": "delete"}
# Replaces verbs that describe the server, or that no customer would use.
_VERB_REPLACEMENTS = {"return": "get", "destroy": "delete"}
_STOP_WORDS = frozenset(
    """a an the all any one my your me new data information about as at by for from in into of on out to up with if
    whether and or""".split()  # noqa: SIM905
)
_MAX_WORDS = 10
_MAX_LENGTH = 80


class Nameable(Protocol):
    """The parts of an API operation or a recorded request from which the name of its action is derived."""

    @property
    def method(self) -> str:
        """The HTTP method, in lowercase."""

    @property
    def segments(self) -> Sequence[str]:
        """The segments of the URL path. A segment with braces is a parameter."""

    @property
    def summary(self) -> str:
        """A short description, such as "Create order", or an empty string."""

    @property
    def id(self) -> str:
        """The OpenAPI `operationId` or the GraphQL field, such as createOrder, or an empty string."""


def split_words(name: str) -> list[str]:
    """Split an identifier in any style, such as camelCase or snake_case, into lowercase words."""
    return re.findall(r"[^\W_]+", re.sub(r"(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z]{2})", " ", name).lower())


def identifier(name: str) -> str:
    """Convert a name to a short ASCII snake_case identifier that starts with a letter."""
    plain = re.sub(r"\W", "", "_".join(split_words(name)), flags=re.ASCII)[:40]
    return plain if re.match("[a-z]", plain) else f"item{plain}"


def first_unused_name(candidates: Iterable[str], taken: Sequence[str]) -> str:
    """Return the first candidate name that is not taken. If all are, append a number to the first, as in order_2."""
    first, *others = candidates
    numbered = (f"{first}_{number}" for number in range(2, len(taken) + 3))
    return next(name for name in (first, *others, *numbered) if name not in taken)


def singular(noun: str) -> str:
    """Return the singular of an English noun, using simple suffix rules."""
    for suffix, replacement in (
        (r"(?<=[^aeiou])(?<!mov)(?<!cook)ies", "y"),
        (r"(?:(?<=ss|sh|ch|ro)|(?<=x)|(?<=tus))es", ""),
    ):
        if (replaced := re.sub(f"{suffix}$", replacement, noun)) != noun:
            return replaced
    return re.sub(r"(?<=\w[^sui])s$", "", noun)


def resource_names(operation: Nameable) -> list[str]:
    """Return the resource names in an operation's path, omitting parameters, versions and the "api" prefix."""
    resources = (
        segment for segment in operation.segments if "{" not in segment and not re.fullmatch(r"api|v\d[\w.]*", segment)
    )
    return [" ".join(split_words(segment))[:_MAX_LENGTH].strip() for segment in resources if split_words(segment)]


def candidate_names(operation: Nameable) -> Iterator[str]:
    """Yield candidate names for an operation's action, best first: from its summary, id and path, then numbered."""
    for phrase in _documented_phrases(operation):
        if 1 < len(phrase) <= _MAX_WORDS and _base_verb(phrase[0]):
            name = _to_action_name(phrase)
            if len(name) <= _MAX_LENGTH:
                yield name
    *parents, noun = resource_names(operation) or ["start page"]
    is_single = operation.method == "post" or bool(re.search(r"(^|/)\{[^{}/]+\}$", "/".join(operation.segments)))
    noun_phrase = singular(noun) if is_single else f"the {noun}"
    name_from_path = _to_action_name([_VERB_BY_METHOD[operation.method], *noun_phrase.split()])
    yield name_from_path
    if parents:
        yield f"{name_from_path} of the {singular(parents[-1])}"
    for number in range(2, 1_000_000):
        yield f"{name_from_path} variant {number}"


def _documented_phrases(operation: Nameable) -> tuple[list[str], list[str]]:
    """Return the words of an operation's summary and of its id, each reordered to start with the verb if possible."""
    resources = {singular(word) for word in " ".join(resource_names(operation)).split()}
    first_sentence = re.split(r"[.;:!?,](?:\s|$)|\n|\s-\s", operation.summary.strip())[0]
    summary = re.findall(r"[^\W_]+(?:['-][^\W_]+)*", re.sub(r"\([^()]*\)", "", first_sentence).lower())
    if len(summary) == 2 and singular(summary[0]) in resources and _base_verb(summary[1]):
        summary.reverse()

    id_words = split_words(operation.id)
    if id_words[-1:] == [operation.method] and id_words[:1] == id_words[1:2]:  # FastAPI joins function, path and method
        id_words = id_words[1:]
    verb_indexes = [index for index, word in enumerate(id_words) if _base_verb(word)]
    if not verb_indexes:
        return summary, id_words
    # Prefer a verb that is not also the name of a resource, as "order" can be.
    verb_index = min(verb_indexes, key=lambda index: singular(id_words[index]) in resources)
    # The object follows the verb in repoListTags, but precedes it in orders_list.
    object_words = id_words[verb_index + 1 :] or id_words[:verb_index]
    return summary, [id_words[verb_index], *object_words]


def _base_verb(word: str) -> str:
    """Return the base form of a verb, such as "create" for "creates", or "" if the word is not a known verb."""
    forms = (word, word.removesuffix("s"), word.removesuffix("es"), re.sub("ies$", "y", word))
    return next(
        (_VERB_REPLACEMENTS.get(form, form) for form in forms if form in _VERBS or form in _VERB_REPLACEMENTS), ""
    )


def _third_person(verb: str) -> str:
    """Conjugate a verb in the third person singular: "search" becomes "searches"."""
    return f"{verb}es" if re.search("(s|sh|ch|x)$", verb) else re.sub("(?<=[^aeiou])y$", "ie", verb) + "s"


def _to_action_name(phrase: list[str]) -> str:
    """Conjugate a phrase's verb, and add an article if needed: ["create", "order"] becomes "creates an order"."""
    verb, *rest = phrase
    start = [_third_person(_base_verb(verb))]
    if rest[2:] and rest[0] in ("or", "and") and _base_verb(rest[1]):
        start, rest = [*start, rest[0], _third_person(_base_verb(rest[1]))], rest[2:]
    noun_words = list(takewhile(lambda word: word not in _STOP_WORDS, rest))
    following = rest[len(noun_words) :]
    is_uncountable = following[:1] in (["data"], ["information"])
    is_possessive = any("'" in word for word in noun_words)
    if noun_words and singular(noun_words[-1]) == noun_words[-1] and not (is_uncountable or is_possessive):
        start.append("an" if re.match("[aeio]|u(?!s[ae]|ni|rl)", noun_words[0]) else "a")
    return " ".join([*start, *rest])
