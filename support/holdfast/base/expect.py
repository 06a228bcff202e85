"""The suite's only assertion: a value, a matcher of ours, and the sentence that its reader gets when it is broken."""

from __future__ import annotations

from dataclasses import replace
from typing import TypeVar

from hamcrest.core.matcher import Matcher

from holdfast.base.errors import Broken
from holdfast.base.explanation import Advice, Suggestion
from holdfast.base.matchers.base import explain_mismatch

T = TypeVar("T")


def expect(actual: T, matcher: Matcher[T], reason: str, look_at: str = "") -> None:
    """Raises Broken when `actual` is not as promised: first the owner's sentence, then what an engineer needs.

    Raises TypeError when `matcher` is no matcher, which would otherwise pass for ever.
    """
    if not isinstance(matcher, Matcher):
        raise TypeError(f"expect() needs a matcher, not {type(matcher).__name__}: {matcher!r}")
    if matcher.matches(actual):
        return
    explanation = explain_mismatch(f"{reason}.", matcher, actual)
    if look_at:
        explanation = replace(explanation, advice=Advice(look_at=(Suggestion(look_at),)))
    raise Broken(explanation)
