"""What every source of drafted actions shares: an action with its notes, and the refusal of a file."""

from __future__ import annotations

import math
import re
from dataclasses import dataclass, field
from typing import Any

from pydantic import ValidationError

from holdfast.base.errors import ExitCode, Refusal
from holdfast.profiles.actions import PLACEHOLDER, Action

Object = dict[str, Any]

ID = "{id}"
NAMES = ("name", "title", "reference", "username", "label", "subject")  # the fields that take {id} best
TEXTS = ("text", "description", "comment", "note")
RISKY = re.compile("admin|hook|key|token|password|mail", re.IGNORECASE)  # to create ten times a second
CART = re.compile(r"\b(cart|basket|bag|checkout)\b")
LOGIN = re.compile(r"(log|sign)[-_]?in|token|session|auth(enticate)?(/|$)|jwt", re.IGNORECASE)
NO_LOGIN = re.compile(r"regist|sign[-_]?up|reset|change|forg|confirm|password", re.IGNORECASE)
TOKENS = ("accesstoken", "access", "token", "authtoken", "jwt", "idtoken", "key")


class Unusable(Exception):
    """Why a request gets no action, as the end of a sentence."""


@dataclass(slots=True)
class Draft:
    """An action, and what its reader should check."""

    action: Object
    notes: list[str] = field(default_factory=list)
    name: str = ""
    asked: list[str] = field(default_factory=list)  # the values that its sentence gives


def refusal(name: str, why: str, remedy: str) -> Refusal:
    return Refusal(f"No actions can be drafted from {name}: {why}.", remedy, ExitCode.USAGE)


def mapping(part: Any) -> Object:
    """Documents in the wild have anything anywhere: what is no mapping counts as an empty one."""
    return part if isinstance(part, dict) else {}


def listed(part: Any) -> list[Any]:
    return part if isinstance(part, list) else []


def text(part: Any) -> str:
    return part if isinstance(part, str) else ""


def literal(value: Any) -> Any:
    """A value of the source as an action must write it. No source may name a secret or a variable of ours."""
    if isinstance(value, dict):
        return {literal(key): literal(one) for key, one in value.items() if one is not None}
    if isinstance(value, list):
        return [literal(one) for one in value]
    if isinstance(value, str):
        harmless = re.sub(r"\{(?=secret:|env:)", "{ ", value)
        return PLACEHOLDER.sub(lambda one: f"{{{one[0]}}}", harmless)
    return 0 if isinstance(value, float) and not math.isfinite(value) else value


def demand_valid(action: Object) -> None:
    try:
        Action.model_validate(action)
    except ValidationError as error:
        first = error.errors()[0]
        raise Unusable(f"its {first['loc'][0] if first['loc'] else 'request'} does not fit an action") from error
