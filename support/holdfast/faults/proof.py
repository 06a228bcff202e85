"""Waits for evidence that a fault began or ended. A timeout says nothing about the promise under test."""

from __future__ import annotations

from hamcrest.core.matcher import Matcher

from holdfast.base.errors import Broken, ExplainedError, explanation_of
from holdfast.base.waiting import Observe, eventually
from holdfast.kube.errors import ApiError


class FaultFailed(ExplainedError):
    """A fault could not be injected, showed no effect, or did not end. The result is inconclusive."""


def wait_for_evidence[T](observe: Observe[T], matcher: Matcher[T], within: float, reason: str) -> T:
    """Poll until the matcher matches, and return the value. Raise FaultFailed after `within` seconds."""
    try:
        return eventually(observe, matcher, within, reason, retrying=(ApiError,))
    except Broken as error:
        raise FaultFailed(explanation_of(error)) from error
