"""The tables that map the profiles and features of format 1 (release c1a437c) to today's."""

from __future__ import annotations

from functools import cache
from pathlib import Path
from typing import Any

from holdfast.base import yaml_files


def upgrade_table(name: str) -> dict[str, Any]:
    """Return one mapping of format1.yaml, such as "tags". Do not modify the result."""
    return _tables()[name]


@cache
def _tables() -> dict[str, dict[str, Any]]:
    return dict(yaml_files.read(Path(__file__).with_suffix(".yaml")).body)
