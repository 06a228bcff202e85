"""`expect` fails with a readable message, and rejects arguments with which it could never fail."""

from __future__ import annotations

from typing import Any

import pytest
from hamcrest import equal_to

from holdfast.base.errors import Broken
from holdfast.base.expect import expect
from holdfast.base.explanation import EXPECTED, look_at


def test_a_matching_value_passes() -> None:
    expect(3, equal_to(3), "three")


def test_the_failure_message_starts_with_the_reason() -> None:
    with pytest.raises(Broken) as broken:
        expect(2, equal_to(3), "There are not three rings", look_at="attachment stock")
    explanation = broken.value.explanation
    assert explanation.headline == "There are not three rings."
    assert explanation.observations == ("was 2",)
    assert explanation.texts(EXPECTED) == ["3"]
    assert explanation.advice == look_at("attachment stock")


@pytest.mark.parametrize("nothing", [True, False, 3, None, "text"])
def test_an_argument_that_is_not_a_matcher_is_rejected(nothing: Any) -> None:
    with pytest.raises(TypeError, match="needs a matcher"):
        expect(3, nothing, "three")
