"""Keeps slow variants out of the part `compose` of .ci/run, which every CI run includes."""

import pytest

WHOLE = pytest.mark.whole(part="compose-examples")


def slow(*values):
    """Return a case of a parametrized test that only the part `compose-examples` runs."""
    return pytest.param(*values, marks=WHOLE)
