"""Matchers in the words of the business. Each says, when it does not match, what was seen and why that is wrong."""

from holdfast.base.matchers.base import ComplaintMatcher, Final, without_complaints

__all__ = ["ComplaintMatcher", "Final", "without_complaints"]
