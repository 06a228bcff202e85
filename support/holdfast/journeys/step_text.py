"""Reads the text and the table of a journey's step: who does which actions, and with which values."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from holdfast.base.errors import Unknown
from holdfast.journeys.script import PlaceholderValues, Script
from holdfast.profiles import Profile, sentences
from holdfast.profiles.actions import Action, placeholders
from holdfast.profiles.sentences import ActionMatch

# "a customer" and "the customer" are the same person. "another customer" and "the other customer" are a second one.
# Each name, such as "Alice", is a further person.
CUSTOMER_PATTERN = r"(?:[Aa]nother|[Tt]he other|[Aa]n?|[Tt]he) [^\W\d]+|[A-Z][^\W\d]+"


def actions_pattern(profiles: Iterable[Profile]) -> str:
    """Return a regular expression that matches one action of these profiles, or several joined by commas and "and"."""
    any_action = "|".join(map(sentences.pattern, all_action_names(profiles))) or "(?!)"
    return f"(?:{any_action})(?:{sentences.AND}(?:{any_action}))*"


def all_action_names(profiles: Iterable[Profile]) -> list[str]:
    """Return the names of all actions in the profiles, in order and without duplicates."""
    action_names: list[str] = []
    for profile in profiles:
        for site in profile.web.values():
            action_names.extend(site.actions)
    return list(dict.fromkeys(action_names))


def parse_customer_name(who: str) -> str:
    """Convert the subject of a step to the value of {customer}, such as "customer", "othercustomer" or "alice"."""
    return re.sub(r"^(?:an?|the) | ", "", who.lower().replace("another ", "other "))


def parse_actions(profile: Profile, text: str) -> tuple[str, list[ActionMatch]]:
    """Parse the actions in a step's text. Return the name of the first website that defines them all, and the actions.

    Raises Unknown if no website does.
    """
    for name, site in profile.web.items():
        if calls := sentences.match_actions(text, list(site.actions)):
            return name, calls
    raise Unknown(f'no single website in the profile defines all the actions in "{text}"')


def parse_table_rows(
    table: Any, actions: Mapping[str, Action], calls: Sequence[ActionMatch]
) -> list[PlaceholderValues]:
    """Return the placeholder values in each row of a step's table, or one empty row if there is no table.

    Raises Unknown if the table has no rows, or if a column is unused or repeats a value from the step's text.
    """
    if table is None:
        return [()]
    columns = [heading.replace(" ", "_") for heading in table.headings]
    definitions: list[dict[str, Any]] = []
    for call in calls:
        definitions.extend(action.model_dump() for action in sentences.walk_action(actions, call.name))
    _check_columns(columns, definitions, calls)
    if not table.rows:
        raise Unknown("the table has no row below its headings, so nothing would be done")
    string_columns: set[str] = set()
    for definition in definitions:
        string_columns.update(name for name, default in definition["values"].items() if isinstance(default, str))
    rows: list[PlaceholderValues] = []
    for row in table.rows:
        cells = zip(columns, row.cells, strict=True)
        rows.append([(name, _parse_cell(cell, as_string=name in string_columns)) for name, cell in cells])
    return rows


def _check_columns(columns: Sequence[str], definitions: list[dict[str, Any]], calls: Sequence[ActionMatch]) -> None:
    """Raise Unknown for a table column that no action uses, or whose value the step's text already sets."""
    used = {name for name in placeholders(definitions) if ":" not in name} - set(sentences.BUILT_IN)
    for column in columns:
        if column not in used:
            suggestion = sentences.did_you_mean(column, used)
            raise Unknown(f'the table has the column "{column}", which the action does not use{suggestion}')
    for column in columns:
        if any(column in call.values for call in calls):
            raise Unknown(f'the table has the column "{column}", but the text of the step already sets that value')


def _parse_cell(cell: str, *, as_string: bool) -> Any:
    """Convert a table cell to a typed value, such as a number. With `as_string`, the result is always a string."""
    value = sentences.value_of(cell)
    return cell if as_string and not isinstance(value, str) else value


def add_actions(
    script: Script, calls: Sequence[ActionMatch], rows: Sequence[PlaceholderValues], customer_name: str
) -> Script:
    """Append the actions to the script, once for each table row, and return the script."""
    for row in rows:
        for call in calls:
            script.add(call, [("customer", customer_name), *row])
    return script


def require_safe_to_poll(script: Script) -> None:
    """Raise Unknown if the script's last request creates a record, because polling it would create duplicates."""
    last_step = script.steps[-1]
    if last_step["writes"]:
        raise Unknown(
            f'"{last_step["sentence"]}" writes data, so it cannot be retried: remove the time limit from the step'
        )
