"""Everything in promised_api.yaml exists under its promised name, whatever today's manual lists."""

from __future__ import annotations

import inspect
from importlib import import_module
from pathlib import Path
from pkgutil import resolve_name

import pytest
import yaml

PROMISED = yaml.safe_load(Path(__file__).with_name("promised_api.yaml").read_text())


def members_of(owner):
    """Return the attributes of a module or class, including those that only instances have."""
    members = set(dir(owner))
    for base in getattr(owner, "__mro__", ()):
        members.update(vars(base), inspect.get_annotations(base))
        if inspect.isfunction(base.__init__):
            members.update(base.__init__.__code__.co_names)
    return members


@pytest.mark.parametrize("module", PROMISED["names"])
def test_every_promised_name_is_exported(module):
    exported = {name for name in import_module(module).__all__ if hasattr(import_module(module), name)}
    assert set(PROMISED["names"][module].split()) - exported == set()


@pytest.mark.parametrize("module", PROMISED["names"])
def test_a_public_name_is_the_name_of_the_definition(module):
    for name in import_module(module).__all__:
        thing = getattr(import_module(module), name)
        if (inspect.isclass(thing) or inspect.isfunction(thing)) and thing.__module__.startswith("holdfast"):
            assert thing.__name__ == name


def test_every_promised_member_exists():
    missing = []
    for owner, members in PROMISED["members"].items():
        missing += [f"{owner}.{name}" for name in set(members.split()) - members_of(resolve_name(owner))]
    assert missing == []


@pytest.mark.parametrize("name", PROMISED["calls"])
def test_a_promised_call_fits_the_signature(name):
    positional, *keywords = PROMISED["calls"][name]
    inspect.signature(resolve_name(name)).bind(*[None] * positional, **dict.fromkeys(keywords))
