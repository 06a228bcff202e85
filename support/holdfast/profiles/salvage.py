"""The context that a faulty profile names: `holdfast halt` must find the cluster whatever else is wrong with it."""

from __future__ import annotations

import difflib
import json
import re
from contextlib import suppress
from pathlib import Path
from typing import Any

from holdfast.base import yaml_files
from holdfast.profiles.variables import substituted

_MOST_BYTES = 64 * yaml_files.MEGABYTE  # searched within a second
_HOMES = ("cluster", "kube")  # the second: of profiles in the older format
_QUOTES = "\"'\u201c\u201d\u201e\u2018\u2019"
_BLOCK = re.compile(r"^[\"']?(\w{1,20})\b.*(?:\n(?![\w\"']).*)*", re.MULTILINE)  # a key at the margin, and all below it
_PAIR = re.compile(
    rf"\b(\w{{1,20}})[{_QUOTES}]?[^\S\n]*[:=][^\S\n]*"
    rf"(?=[{_QUOTES}]([^{_QUOTES}\n]*)|((?:\$\{{\w+\}}|[^\s,{{}}\[\]])+))"
)


def contexts_in(file: Path) -> list[str]:
    """The contexts that the file seems to name; none when it names none. Raises Unreadable when it cannot be opened."""
    with suppress(yaml_files.Unreadable):
        document = yaml_files.read(file)
        twice = any(_like(key, "context", *_HOMES) for _, _, key in document.doubled)
        if not twice and (found := _in_keys(substituted(document.body)[0])):
            return found
    data = yaml_files.head_of(file, _MOST_BYTES)
    return _in_text(data.decode(json.detect_encoding(data), errors="replace"))


def _in_keys(body: Any) -> list[str]:
    top = body if isinstance(body, dict) else {}
    homes = [one for key, one in top.items() if isinstance(one, dict) and _like(key, *_HOMES)]
    named = [one for home in (*homes, top) for key, one in home.items() if _like(key, "context")]
    return [str(one).strip(_QUOTES) for one in named if one and isinstance(one, str | int | float)]


def _in_text(text: str) -> list[str]:
    """For a file that is not valid YAML: by matching its lines."""
    text = re.sub(r"(^|\s)#.*", "", text.replace("\r", "\n"))
    blocks = [(one[1], one[0]) for one in _BLOCK.finditer(text)]
    homes = [block for key, block in blocks if _like(key, "context", *_HOMES)] or [text[: yaml_files.MEGABYTE]]
    named = [value for home in homes for key, value in _pairs(home) if value and _like(key, "context")]
    named = [one for one in named if one not in ("null", "~")]
    for block in (block for key, block in blocks if key == "variables"):
        declared = dict.fromkeys(re.findall(r"\w+", block)) | dict(_pairs(block))
        named = substituted({"variables": declared, "named": named})[0]["named"]
    return list(dict.fromkeys(named))


def _pairs(text: str) -> list[tuple[str, str]]:
    return [(key, quoted or bare) for key, quoted, bare in _PAIR.findall(text[: yaml_files.MEGABYTE])]


def _like(key: str, *words: str) -> bool:
    """Whether a key is one of these words, perhaps misspelt; "content" and "contains" are not "context"."""
    key = key.strip().lower()[:20]
    return key[:1] in "ck" and key != "content" and bool(difflib.get_close_matches(key, words, n=1, cutoff=0.8))
