"""Asserts on the fields of an error's explanation, so that a test does not depend on how they are rendered."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import contextmanager
from typing import TypeVar

import pytest

from holdfast.base.errors import ExplainedError

Error = TypeVar("Error", bound=ExplainedError)


@contextmanager
def raises_explained(
    error_class: type[Error], *, headline: str = "", observation: str = "", remedy: str = ""
) -> Iterator[pytest.ExceptionInfo[Error]]:
    """Like `pytest.raises`, but each given regular expression must match an item of its own field."""
    with pytest.raises(error_class) as raised:
        yield raised
    explanation = raised.value.explanation
    expected = [
        (headline, [explanation.headline]),
        (observation, explanation.observations),
        (remedy, explanation.remedies),
    ]
    for pattern, texts in expected:
        if pattern:
            assert any(re.search(pattern, text, re.DOTALL) for text in texts), f"{pattern!r} is not in {texts}"
