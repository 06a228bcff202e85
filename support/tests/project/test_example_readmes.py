"""The README of each example explains its profile key `own` as the model has it."""

import pytest

from holdfast.profiles.own import own_sections
from support.tests.profile_reference import readme_of, with_regenerated_tables


@pytest.mark.parametrize("system", sorted(own_sections()))
def test_every_key_of_own_is_explained_as_the_model_has_it(system: str) -> None:
    text = readme_of(system).read_text()
    assert text == with_regenerated_tables(text, system), "python -m support.tests.profile_reference writes it anew"
