"""Reads the text and the table of a journey's step: who does which actions, and with which values."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from holdfast.base.errors import Unknown
from holdfast.journeys.script import Given, Script
from holdfast.profiles import Profile, sentences
from holdfast.profiles.actions import Action, placeholders
from holdfast.profiles.sentences import Said

# "a customer" and "the customer" are one; "another customer" and "the other customer" a second; "Alice" is herself.
WHO = r"(?:[Aa]nother|[Tt]he other|[Aa]n?|[Tt]he) [^\W\d]+|[A-Z][^\W\d]+"


def pattern(profiles: Iterable[Profile]) -> str:
    """The regular expression of one action of these profiles, or of several that are joined by commas and "and"."""
    one = "|".join(map(sentences.pattern, names(profiles))) or "(?!)"
    return f"(?:{one})(?:{sentences.AND}(?:{one}))*"


def names(profiles: Iterable[Profile]) -> list[str]:
    return list(dict.fromkeys(name for one in profiles for site in one.web.values() for name in site.actions))


def name_of(who: str) -> str:
    """What {customer} stands for: customer, othercustomer or alice."""
    return re.sub(r"^(?:an?|the) | ", "", who.lower().replace("another ", "other "))


def understood(profile: Profile, text: str) -> tuple[str, list[Said]]:
    """The first website that has all of these actions, and these. Raises Unknown when none has."""
    for name, site in profile.web.items():
        if said := sentences.all_said(text, list(site.actions)):
            return name, said
    raise Unknown(f'"{text}" is not among the actions of one website of the profile')


def rows_of(table: Any, actions: Mapping[str, Action], said: Sequence[Said]) -> list[Given]:
    """The values of each row of a step's table; one empty row without it. Raises Unknown for an unused column."""
    if table is None:
        return [()]
    columns = [heading.replace(" ", "_") for heading in table.headings]
    parts = [action.model_dump() for one in said for action in sentences.within(actions, one.name)]
    used = {name for name in placeholders(parts) if ":" not in name} - set(sentences.BUILT_IN)
    if unused := [one for one in columns if one not in used]:
        raise Unknown(
            f'the table has the column "{unused[0]}", which the action does not use{sentences.hint(unused[0], used)}'
        )
    if twice := [one for one in columns if any(one in each.values for each in said)]:
        raise Unknown(f'the table has the column "{twice[0]}", but the sentence gives that value already')
    if not table.rows:
        raise Unknown("the table has no row below its headings, so nothing would be done")
    texts = {name for part in parts for name, usual in part["values"].items() if isinstance(usual, str)}
    return [
        [(name, _cell(cell, text=name in texts)) for name, cell in zip(columns, row.cells, strict=True)]
        for row in table.rows
    ]


def _cell(cell: str, *, text: bool) -> Any:
    value = sentences.value_of(cell)
    return cell if text and not isinstance(value, str) else value


def filled(made: Script, said: Sequence[Said], rows: Sequence[Given], name: str) -> Script:
    """With these actions, once for each row."""
    for row in rows:
        for one in said:
            made.add(one, [("customer", name), *row])
    return made


def refuse_waiting(made: Script) -> None:
    """Raises Unknown when asking again would create something again."""
    if made.steps[-1]["writes"]:
        raise Unknown(f'"{made.steps[-1]["sentence"]}" writes, so it cannot be repeated until some time is over')
