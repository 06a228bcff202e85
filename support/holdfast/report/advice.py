"""The last lines of a red result's message: what to change and how to prove it, or where to look.

Change:    a sentence, on one line
           a command or YAML to copy, indented, never wrapped or cut
Prove:     a command
Look at:   a sentence
           a command to copy
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from holdfast.base.explanation import Advice as Advice
from holdfast.base.explanation import Suggestion

CHANGE, PROVE, LOOK_AT = "Change:    ", "Prove:     ", "Look at:   "
INDENT = " " * len(CHANGE)
_CODE = re.compile(r"(?:^|(?<=\] ))\[[a-z0-9-]+\]")
_BLOCK = re.compile(rf"\n({CHANGE}|{PROVE}|{LOOK_AT})(.*)((?:\n{INDENT}.*)*)")


Item = Suggestion


def same_as(change: str, where: str) -> str:
    """In the place of a change that was given before; empty for one without the id of a finding to find it by."""
    found = re.match(r"\[[a-z0-9-]+\]", change)
    return f"{found[0]} The same as {where}." if found else ""


def advised(message: str, advice: Advice) -> str:
    """The message with the advice at its end, after any that it had for other findings."""
    text, own = split(message)
    codes = {code for one in advice.changes for code in _CODE.findall(one.text)}
    other = tuple(one for one in own.changes if not set() < {*_CODE.findall(one.text)} <= codes)
    changes, look_at = dict.fromkeys(other + advice.changes), dict.fromkeys(own.look_at + advice.look_at)
    return "\n".join([text, *Advice(tuple(changes), advice.prove or own.prove, tuple(look_at)).lines()])


def split(message: str) -> tuple[str, Advice]:
    """The message without its advice, and the advice."""
    items: dict[str, list[Item]] = {CHANGE: [], PROVE: [], LOOK_AT: []}
    for label, text, below in _BLOCK.findall(message):
        items[label].append(Item(text, below.replace(f"\n{INDENT}", "\n").removeprefix("\n")))
    prove = items[PROVE][-1].text if items[PROVE] else ""
    return _BLOCK.sub("", message), Advice(tuple(items[CHANGE]), prove, tuple(items[LOOK_AT]))


def advice_of(result: Mapping[str, Any]) -> Advice:
    """The advice of a stored Allure result, or of one of its steps."""
    return split(str((result.get("statusDetails") or {}).get("message") or ""))[1]
