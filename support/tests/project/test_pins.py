"""The check of pins names all that is gone, and fails CI only where the first command would fail."""

import pytest

from holdfast.programs.commands import CommandFailed
from support.tests import pins


@pytest.mark.parametrize(
    ("lacking", "fails"),
    [
        ([], False),
        (["later"], False),
        (["prebuilt", "later"], False),
        (["compiled"], False),
        (["prebuilt", "compiled"], True),
        (["always"], True),
    ],
)
def test_only_what_the_first_command_needs_fails_the_run(lacking, fails):
    sources = [pins.Source(need, need, 1, ["x"] * (need in lacking)) for need in pins.Need.__args__]
    assert pins.fails_first_command(sources) == fails


def test_every_pin_that_is_gone_is_named_although_the_client_stops_at_the_first():
    def resolve(some):
        if {"b", "e"} & set(some):
            raise CommandFailed(["uv"], 1, "not found")

    assert [told.partition(":")[0] for told in pins.find_unavailable_pins(list("abcde"), resolve)] == ["b", "e"]


def test_the_images_of_the_shop_count_for_the_first_command():
    need = {recipe.names[0].rpartition("/")[2]: need for recipe, need in pins._recipes()}
    assert {name for name in need if need[name] == "always"} == {
        "observer:1",
        "postgres:1",
        "redis:1",
        "shop:1",
        "nginx:1",
    }
