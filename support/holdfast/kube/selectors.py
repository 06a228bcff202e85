"""Kubernetes label selectors."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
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


def as_text(selector: Json) -> str:
    """As `kubectl get -l` takes it."""
    terms = [f"{key}={value}" for key, value in (selector.get("matchLabels") or {}).items()]
    for one in selector.get("matchExpressions") or []:
        values = ",".join(one.get("values", []))
        forms = {"In": f"{one['key']} in ({values})", "NotIn": f"{one['key']} notin ({values})", "Exists": one["key"]}
        terms.append(forms.get(one["operator"], f"!{one['key']}"))  # the fourth: DoesNotExist
    return ",".join(terms)


def parsed(text: str) -> Json | None:
    """The reverse of `as_text`; None for a text that only the API server should judge."""
    labels, terms = {}, []
    for term in filter(None, map(str.strip, re.split(r",(?![^(]*\))", text))):
        if (found := re.fullmatch(r"([\w./-]+)==?([\w.-]*)", term)) and found[1] not in labels:
            labels[found[1]] = found[2]
        elif found := re.fullmatch(r"([\w./-]+) (in|notin) \(([\w.,-]*)\)", term):
            operator = "In" if found[2] == "in" else "NotIn"
            terms.append({"key": found[1], "operator": operator, "values": found[3].split(",")})
        else:
            return None
    return {"matchLabels": labels, "matchExpressions": terms}


def of_all(selectors: Sequence[Json]) -> Json:
    """A selector that matches at least what each of these does."""
    if len(selectors) == 1:
        return selectors[0]
    labels = [one.get("matchLabels") or {} for one in selectors]
    values = {key: sorted({one[key] for one in labels}) for key in labels[0] if all(key in one for one in labels)}
    return {
        "matchLabels": {key: some[0] for key, some in values.items() if len(some) == 1},
        "matchExpressions": [
            {"key": key, "operator": "In", "values": some} for key, some in values.items() if some[1:]
        ],
    }
