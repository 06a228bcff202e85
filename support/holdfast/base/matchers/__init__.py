"""Hamcrest matchers that explain a mismatch with a list of complaints: messages that each describe one problem."""

from holdfast.base.explanation import Final
from holdfast.base.matchers.base import ComplaintMatcher, without_complaints

__all__ = ["ComplaintMatcher", "Final", "without_complaints"]
