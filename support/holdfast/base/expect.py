"""holdfast's assertion function, which checks a value against a Hamcrest matcher."""

from __future__ import annotations

from dataclasses import replace

from hamcrest.core.matcher import Matcher

from holdfast.base.errors import Broken
from holdfast.base.explanation import Advice, Suggestion
from holdfast.base.matchers.base import explain_mismatch


def expect[T](actual: T, matcher: Matcher[T], reason: str, look_at: str = "") -> None:
    """Assert that `actual` matches, and raise Broken if it does not.

    `reason` becomes the failure's headline, so write it for a product owner, without a full stop. `look_at` optionally
    tells an engineer where to investigate. Raises TypeError if `matcher` is not a matcher, because such an assertion
    would always pass.
    """
    if not isinstance(matcher, Matcher):
        raise TypeError(f"expect() needs a matcher, not {type(matcher).__name__}: {matcher!r}")
    if matcher.matches(actual):
        return
    explanation = explain_mismatch(f"{reason}.", matcher, actual)
    if look_at:
        explanation = replace(explanation, advice=Advice(look_at=(Suggestion(look_at),)))
    raise Broken(explanation)
