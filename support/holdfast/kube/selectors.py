"""Kubernetes label selectors."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

Json = dict[str, Any]


def selects(selector: Json, labels: Mapping[str, str]) -> bool:
    """Whether a selector's `matchLabels` and `matchExpressions` match these labels; {} matches all."""
    known = all(labels.get(key) == value for key, value in (selector.get("matchLabels") or {}).items())
    return known and all(_fits(labels, term) for term in selector.get("matchExpressions") or [])


def _fits(labels: Mapping[str, str], term: Json) -> bool:
    value, values = labels.get(term["key"]), term.get("values", [])
    answers = {"In": value in values, "NotIn": value not in values, "Exists": value is not None}
    return answers.get(term["operator"], value is None)  # the fourth: DoesNotExist
