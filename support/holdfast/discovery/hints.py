"""Reads hints.yaml."""

from __future__ import annotations

import re
from collections.abc import Mapping
from functools import cache
from pathlib import Path
from typing import Any

import yaml


@cache
def _all() -> Mapping[str, Any]:
    found: Mapping[str, Any] = yaml.safe_load(Path(__file__).with_name("hints.yaml").read_text(encoding="utf-8"))
    return found


def hint(path: str) -> Any:
    """The entry at <section> or <section>.<key>."""
    section, _, key = path.partition(".")
    return _all()[section][key] if key else _all()[section]


@cache
def pattern(path: str) -> re.Pattern[str]:
    return re.compile(hint(path), re.MULTILINE)


def named_in(path: str, text: str) -> str:
    """The first name of such a table whose pattern is found in a text; empty when none is."""
    return next((name for name, words in hint(path).items() if re.search(words, text)), "")


def is_role(label: str) -> bool:
    """Whether a controller sets this label at run time."""
    return bool(pattern("any.role_labels").fullmatch(label))
