"""Waits for evidence that a fault began or ended. A timeout says nothing about the promise under test."""

from __future__ import annotations

from typing import TypeVar

from hamcrest.core.matcher import Matcher

from holdfast.base.waiting import Broken, Observe, eventually
from holdfast.kube.errors import ApiError

T = TypeVar("T")


class FaultFailed(Exception):
    """A fault could not be injected, was not seen to take effect, or did not end: nothing is known of the promise."""


def seen(observe: Observe[T], matcher: Matcher[T], within: float, reason: str) -> T:
    """Polls until the matcher matches, and returns the value. Raises FaultFailed after `within` seconds."""
    try:
        return eventually(observe, matcher, within, reason, retrying=(ApiError,))
    except Broken as error:
        raise FaultFailed(str(error)) from error
