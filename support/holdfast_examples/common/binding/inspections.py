"""Lets the examples' steps judge an `Inspection` as the shared steps do.

Uses holdfast's internal modules, because that check is not public.
"""

from __future__ import annotations

from holdfast.checks.inspections import assert_no_differences

__all__ = ["assert_no_differences"]
