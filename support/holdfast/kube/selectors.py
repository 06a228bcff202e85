"""Kubernetes label selectors."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any

Json = dict[str, Any]


def selects(selector: Json, labels: Mapping[str, str]) -> bool:
    """Return whether a selector's `matchLabels` and `matchExpressions` match these labels. {} matches everything."""
    labels_match = all(labels.get(key) == value for key, value in (selector.get("matchLabels") or {}).items())
    return labels_match and all(_matches_expression(labels, term) for term in selector.get("matchExpressions") or [])


def _matches_expression(labels: Mapping[str, str], term: Json) -> bool:
    """Return whether the labels satisfy one entry of `matchExpressions`."""
    value, values = labels.get(term["key"]), term.get("values", [])
    by_operator = {"In": value in values, "NotIn": value not in values, "Exists": value is not None}
    return by_operator.get(term["operator"], value is None)  # the default is for DoesNotExist


def format_selector(selector: Json) -> str:
    """Format a label selector in the syntax of `kubectl get -l`."""
    terms = [f"{key}={value}" for key, value in (selector.get("matchLabels") or {}).items()]
    for expression in selector.get("matchExpressions") or []:
        key = expression["key"]
        values = ",".join(expression.get("values", []))
        by_operator = {"In": f"{key} in ({values})", "NotIn": f"{key} notin ({values})", "Exists": key}
        terms.append(by_operator.get(expression["operator"], f"!{key}"))  # the default is for DoesNotExist
    return ",".join(terms)


def parse_selector(text: str) -> Json | None:
    """Parse a selector in the syntax of `kubectl get -l`. Return None for forms that are left to the API server."""
    labels, terms = {}, []
    for term in filter(None, map(str.strip, re.split(r",(?![^(]*\))", text))):
        if (match := re.fullmatch(r"([\w./-]+)==?([\w.-]*)", term)) and match[1] not in labels:
            labels[match[1]] = match[2]
        elif match := re.fullmatch(r"([\w./-]+) (in|notin) \(([\w.,-]*)\)", term):
            operator = "In" if match[2] == "in" else "NotIn"
            terms.append({"key": match[1], "operator": operator, "values": match[3].split(",")})
        else:
            return None
    return {"matchLabels": labels, "matchExpressions": terms}


def covering_selector(selectors: Sequence[Json]) -> Json:
    """Return one selector that matches everything that any of these selectors does, and possibly more."""
    if len(selectors) == 1:
        return selectors[0]
    label_sets = [selector.get("matchLabels") or {} for selector in selectors]
    match_labels = {}
    expressions = []
    for key in label_sets[0]:
        if not all(key in labels for labels in label_sets):
            continue
        values = sorted({labels[key] for labels in label_sets})
        if len(values) == 1:
            match_labels[key] = values[0]
        else:
            expressions.append({"key": key, "operator": "In", "values": values})
    return {"matchLabels": match_labels, "matchExpressions": expressions}
