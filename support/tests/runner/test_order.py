"""How a run announces its order."""

import pytest

from holdfast.runner.order import RunOrder


@pytest.mark.parametrize(
    ("beside", "alone", "words"),
    [
        (6, 4, "6 scenarios in parallel, then 4 in sequence"),
        (0, 2, "2 scenarios in sequence"),
        (1, 0, "1 scenario"),
        (1, 1, "1 scenario, then 1 alone"),
    ],
)
def test_the_plan_omits_empty_groups(beside, alone, words):
    assert str(RunOrder(7, [None] * beside, [None] * alone)).startswith(f"{words}; shuffled with seed 7")
