"""The team's own commands, and the limits of `holdfast watch`. Its flags accept the same values."""

from __future__ import annotations

import re
from typing import Annotated, Any

from pydantic import BeforeValidator, WithJsonSchema

from holdfast.profiles.section import Section

# Follows a clause that names a store which holdfast reaches only by its pod's IP address.
NO_SERVICE_REASON = "its entry in the profile has no `service`, so holdfast could not reach a replacement pod"

_SECONDS_PER_UNIT = {"ms": 0.001, "s": 1, "m": 60, "h": 3600}
_AMOUNT = r"(\d+(?:\.\d+)?) ?(ms|s|m|h)"
_TEXT_OR_NUMBER = WithJsonSchema({"type": ["string", "integer"]})


def parse_duration(text: str) -> float:
    """Return the seconds in a duration such as 500ms or 1h30m. Raise ValueError if it is malformed."""
    if not re.fullmatch(f"0|({_AMOUNT})+", text):
        raise ValueError("write a duration with its unit, such as 0s, 500ms, 20m or 1h30m")
    return float(sum(float(number) * _SECONDS_PER_UNIT[unit] for number, unit in re.findall(_AMOUNT, text)))


def validate_duration(value: object) -> str:
    """Return a duration as text. Raise ValueError if it is malformed."""
    parse_duration(str(value))
    return str(value)


def validate_positive_duration(value: object) -> str:
    """Return a duration as text. Raise ValueError if it is malformed, or zero."""
    if not parse_duration(str(value)):
        raise ValueError("write a duration above zero, such as 500ms or 20m")
    return str(value)


def validate_failure_limit(value: object) -> str:
    """Return a count or a percentage as text. Raise ValueError if it is neither."""
    if not re.fullmatch(r"\d+|\d?\d(\.\d+)? ?%", str(value)):
        raise ValueError("write a number of requests such as 0, or a share below 100% such as 0.5%")
    return str(value)


def _validate_command(value: Any) -> list[str]:
    """Require a list of arguments. Errors never repeat the value, because it may hold a secret."""
    if not isinstance(value, list) or not value:
        raise ValueError("write a list, the program first, because no shell is used: [helm, upgrade, web, ./chart]")
    arguments = [str(argument) if type(argument) is int else argument for argument in value]
    if not all(isinstance(argument, str) and "\0" not in argument for argument in arguments) or not arguments[0]:
        raise ValueError("each argument must be a string, and the first names the program; quote other values")
    has_shell = any(re.fullmatch("-[a-z]*c", argument) for argument in arguments)
    if not has_shell and any(re.search(r"\$\{\w+\}", argument) for argument in arguments):
        raise ValueError("a ${VARIABLE} would be passed on as it is; name a script, or write [sh, -c, '...']")
    return arguments


Command = Annotated[list[str], BeforeValidator(_validate_command)]
_Duration = Annotated[str, BeforeValidator(validate_duration), _TEXT_OR_NUMBER]
_PositiveDuration = Annotated[str, BeforeValidator(validate_positive_duration)]
_FailureLimit = Annotated[str, BeforeValidator(validate_failure_limit), _TEXT_OR_NUMBER]


class WatchLimits(Section):
    """The limits of `holdfast watch`, and the stores that it writes to. A flag of the same name overrides a limit."""

    max_downtime: _Duration = ""
    """the longest outage allowed, such as 0s. The default is 2s, or no limit if `max_failed` is set"""
    max_failed: _FailureLimit = ""
    """how many requests may fail, such as 3 or 0.5%. The default is 0, or no limit if `max_downtime` is set"""
    max_latency: _PositiveDuration = ""
    """the time within which 95 % of the requests must be answered, such as 500ms"""
    settle_timeout: _PositiveDuration = "10m"
    """how long to wait for rollouts and Jobs after the command has ended, also in a scenario"""
    write_to: list[str] | None = None
    """the stores that a watch writes test data to directly, by name. By default none, or all if the profile has no
    website"""

    def with_defaults(self) -> WatchLimits:
        """Return the limits that apply. A team that allows some downtime or failures gets no default for the other."""
        if self.max_downtime or self.max_failed:
            return self
        return self.model_copy(update={"max_downtime": "2s", "max_failed": "0"})
