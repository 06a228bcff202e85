"""Reads the data files of this package."""

from __future__ import annotations

from functools import cache
from pathlib import Path
from typing import Any

import yaml


@cache
def read_table(name: str) -> Any:
    """Return the content of the YAML file with this name, such as "synonyms"."""
    text = Path(__file__).with_name(f"{name}.yaml").read_text("utf-8")
    return yaml.CBaseLoader(text).get_single_data()  # reads every value as a string, even "no"
