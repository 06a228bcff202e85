"""`raises_explained` accepts a text only in the field for which it was given."""

import pytest

from holdfast.base.errors import Broken
from holdfast.base.explanation import Advice, CitedFinding, Detail, Explanation, Suggestion
from support.tests.explained import raises_explained

FIELDS = ("headline", "context", "observation", "detail", "remedy", "note", "change", "finding")
EXPLANATION = Explanation(
    "headline",
    context=[Detail("", "context")],
    observations=["observation"],
    details=[Detail("", "detail")],
    remedies=["remedy"],
    notes=[Detail("", "note")],
    advice=Advice((Suggestion("change"),)),
    findings=[CitedFinding("", "finding")],
)


@pytest.mark.parametrize("field", FIELDS)
def test_a_text_matches_only_its_own_field(field):
    with raises_explained(Broken, **{field: field}):
        raise Broken(EXPLANATION)
    for other in set(FIELDS) - {field}:
        with pytest.raises(AssertionError, match="is not in"), raises_explained(Broken, **{field: other}):
            raise Broken(EXPLANATION)
