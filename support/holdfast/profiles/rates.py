"""Request rates as a team writes them, in a profile or in a step."""

from __future__ import annotations

import re

_SECONDS = {"second": 1, "minute": 60}
_NUMBER = r"[1-9]\d{0,3}"
FREQUENCY_PATTERN = rf"(?:once|twice|{_NUMBER} times) a (?:{'|'.join(_SECONDS)})"
USERS_PATTERN = rf"{_NUMBER} users?"
LOWEST_RATE = 0.1  # per second


def parse_rate(text: str) -> float:
    """Return the requests per second of "once a second", "30 times a minute" or "20 users". Raise ValueError.

    Each user acts once a second.
    """
    if not re.fullmatch(f"{FREQUENCY_PATTERN}|{USERS_PATTERN}", text):
        raise ValueError('write a rate such as "once a second", "5 times a second", "30 times a minute" or "20 users"')
    count, *_, unit = text.split()
    rate = ({"once": 1, "twice": 2}.get(count) or int(count)) / _SECONDS.get(unit, 1)
    if rate < LOWEST_RATE:
        raise ValueError(f'"{text}" would miss long outages: the lowest rate is "{60 * LOWEST_RATE:g} times a minute"')
    return rate
