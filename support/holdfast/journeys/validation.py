"""Validates the journey steps of a scenario without a cluster."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from holdfast.base.errors import Unknown
from holdfast.journeys import script, step_text
from holdfast.journeys.customer import SharedCustomerState, missing_value_message
from holdfast.journeys.script import IdAllocator, Script, Step
from holdfast.profiles import Profile, sentences


def find_step_errors(profile: Profile, steps: Iterable[tuple[Any, Any]]) -> Iterator[str]:
    """Yield an error message for each problem in a scenario's journey steps, such as a placeholder without a value.

    `steps` holds pairs of a behave step and its match.
    """
    shared_names: set[str] = set()
    names_by_customer: dict[str, set[str]] = {}
    for step, match in steps:
        arguments = {argument.name: argument.value for argument in match.arguments}
        customer = step_text.parse_customer_name(arguments["who"])
        try:
            _require_one_website(profile, arguments["action"])
            site_name, calls = step_text.parse_actions(profile, arguments["action"])
            actions = profile.web[site_name].actions
            rows = step_text.parse_table_rows(step.table, actions, calls)
            journey = step_text.add_actions(
                Script(actions, IdAllocator(SharedCustomerState().generate_id)), calls, rows, customer
            )
            if "limit" in arguments:
                step_text.require_safe_to_poll(journey)
            script.secret_references(journey.steps)
        except Unknown as error:
            yield f"{step.location}: {error}."
            continue
        shared = shared_names
        private = names_by_customer.setdefault(customer, set())
        if _is_traffic(step):  # the values that traffic keeps last for one attempt, so later steps cannot use them
            shared, private = set(shared), set(private)
        for action_text, name in _trace_placeholders(journey, shared, private):
            yield f"{step.location}: {missing_value_message(action_text, name, actions)}."


def _trace_placeholders(journey: Script, shared: set[str], private: set[str]) -> Iterator[tuple[str, str]]:
    """Walk through a script, and yield (action text, placeholder name) for each placeholder used before it is set.

    The names that the script sets are added to `shared`, or to the customer's `private` set if a sign-in sets them.
    """
    for step in journey.steps:
        missing = list(_missing_placeholders([step], shared | private))
        shared.update(name for name, _ in step["values"])
        if step["id"]:
            shared.update(("id", "uuid"))
        if step["signs_in"]:
            private.update(step["keep"])
        else:
            shared.update(step["keep"])
        for number in step["confirms"]:
            write = journey.writes[number]
            missing.extend(_missing_placeholders(write.read, shared | private))
            missing.extend(_missing_placeholders(write.undo, shared | private))
        yield from dict.fromkeys(missing)


def _require_one_website(profile: Profile, text: str) -> None:
    """Raise Unknown if several websites define the actions in a step's text."""
    names = [name for name, site in profile.web.items() if sentences.match_actions(text, list(site.actions))]
    if len(names) > 1:
        raise Unknown(
            f'"{text}" is ambiguous, because it is an action of several websites: {", ".join(names)}. '
            f"Give the actions different names, or put the feature in a folder such as features/web/{names[0]}/"
        )


def _is_traffic(step: Any) -> bool:
    """Return whether a Gherkin step repeats its actions as background traffic."""
    return bool(step.name.startswith("again and again "))


def _missing_placeholders(steps: Sequence[Step], available: set[str]) -> Iterator[tuple[str, str]]:
    """Yield (action text, placeholder name) for each value that the steps need and that is not `available`."""
    for index, step in enumerate(steps):
        needed = list(script.required_placeholders(steps[: index + 1]))
        for name in needed:
            if name not in available:
                yield step["sentence"], name
        available = available | set(needed)
