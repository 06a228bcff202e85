"""Types and helpers shared by all sources of drafted actions: OpenAPI documents, HAR files and curl commands."""

from __future__ import annotations

import math
import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from pydantic import ValidationError

from holdfast.base.errors import ExitCode, Refusal
from holdfast.journeys.lasting_writes import lasting_writes
from holdfast.journeys.script import IdAllocator, Script, parse_action_call
from holdfast.profiles.actions import PLACEHOLDER, Action

Object = dict[str, Any]

ID = "{id}"
NAME_FIELDS = ("name", "title", "reference", "username", "label", "subject")  # the best fields to put {id} into
TEXT_FIELDS = ("text", "description", "comment", "note")
RISKY_RESOURCE = re.compile("admin|hook|key|token|password|mail", re.IGNORECASE)  # risky to create ten times a second
CART = re.compile(r"\b(cart|basket|bag|checkout)\b")
LOGIN = re.compile(r"(log|sign)[-_]?in|token|session|auth(enticate)?(/|$)|jwt", re.IGNORECASE)
NO_LOGIN = re.compile(r"regist|sign[-_]?up|reset|change|forg|confirm|password", re.IGNORECASE)
TOKEN_FIELDS = ("accesstoken", "access", "token", "authtoken", "jwt", "idtoken", "key")


class UnsupportedRequest(Exception):
    """A request cannot be converted to an action. The message is the reason, to be printed after the request's name."""


@dataclass(slots=True)
class Draft:
    """A drafted action, with notes on what the user should check."""

    action: Object
    notes: list[str] = field(default_factory=list)
    name: str = ""
    step_parameters: list[str] = field(default_factory=list)  # the placeholders that the text of a step must supply
    disabled_because: str = ""  # why the action is written only as a comment; empty if it may run


def drafting_error(source_name: str, reason: str, remedy: str) -> Refusal:
    """Return the usage error for an input file from which no actions can be drafted."""
    return Refusal(f"No actions can be drafted from {source_name}: {reason}.", remedy, ExitCode.USAGE)


def dict_or_empty(value: Any) -> Object:
    """Return the value if it is a dict, or else {}. Real documents can have the wrong type in any place."""
    return value if isinstance(value, dict) else {}


def list_or_empty(value: Any) -> list[Any]:
    """Return the value if it is a list, or else []."""
    return value if isinstance(value, list) else []


def str_or_empty(value: Any) -> str:
    """Return the value if it is a string, or else an empty string."""
    return value if isinstance(value, str) else ""


def escape_placeholders(value: Any) -> Any:
    """Escape a value from an input file so that an action sends it literally, without expanding placeholders.

    This also stops the file from referring to the user's secrets or environment variables. Null fields are dropped, and
    NaN and infinity become 0.
    """
    if isinstance(value, dict):
        return {escape_placeholders(key): escape_placeholders(item) for key, item in value.items() if item is not None}
    if isinstance(value, list):
        return [escape_placeholders(item) for item in value]
    if isinstance(value, str):
        harmless = re.sub(r"\{(?=secret:|env:)", "{ ", value)
        return PLACEHOLDER.sub(lambda match: f"{{{match[0]}}}", harmless)
    return 0 if isinstance(value, float) and not math.isfinite(value) else value


def find_lasting_write(drafts: Mapping[str, Draft], journey: Object) -> str:
    """Return the first action that the journey repeats and whose writes nothing removes, or "" if there is none."""
    actions = {name: Action.model_validate(draft.action) for name, draft in drafts.items()}
    again = journey.get("again", [])
    script = Script(actions, IdAllocator(lambda: "id"))
    for phrase in [again] if isinstance(again, str) else again:
        script.add(parse_action_call(actions, phrase))
    return next(iter(lasting_writes(script)), "")


def require_valid_action(action: Object) -> None:
    """Raise UnsupportedRequest if the drafted action does not match the profile's schema."""
    try:
        Action.model_validate(action)
    except ValidationError as error:
        location = error.errors()[0]["loc"]
        invalid_part = location[0] if location else "request"
        raise UnsupportedRequest(f"its {invalid_part} cannot be expressed in an action") from error
