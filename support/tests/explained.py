"""Asserts on the fields of an error's explanation, so that a test does not depend on how they are rendered."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from holdfast.base.errors import ExplainedError


@contextmanager
def raises_explained[Error: ExplainedError](
    error_class: type[Error],
    *,
    headline: str = "",
    context: str = "",
    observation: str = "",
    detail: str = "",
    remedy: str = "",
    note: str = "",
    change: str = "",
    finding: str = "",
) -> Iterator[pytest.ExceptionInfo[Error]]:
    """Like `pytest.raises`, but each given regular expression must match an item of its own field.

    `finding` is the exact code of a finding that the error must cite. Prefer codes, names and figures. Where only
    words tell two failures apart, give the fewest that do.
    """
    with pytest.raises(error_class) as raised:
        yield raised
    explanation = raised.value.explanation
    expected = [
        (headline, [explanation.headline]),
        (context, [entry.text for entry in explanation.context]),
        (observation, explanation.observations),
        (detail, [entry.text for entry in explanation.details]),
        (remedy, explanation.remedies),
        (note, [entry.text for entry in explanation.notes]),
        (change, [f"{suggestion.text}\n{suggestion.copy}" for suggestion in explanation.advice.changes]),
    ]
    for pattern, texts in expected:
        if pattern:
            matches = any(re.search(pattern, text, re.DOTALL) for text in texts)
            assert matches, f"{pattern!r} is not in {texts}. The whole explanation:\n{explanation}"
    if finding:
        codes = [cited.code for cited in explanation.findings]
        assert finding in codes, f"{finding!r} is not in {codes}"


def texts(complaints):
    return [str(complaint) for complaint in complaints]
