"""Extracts the kubeconfig context from an invalid profile, so that `holdfast halt` can still find the cluster."""

from __future__ import annotations

import difflib
import re
from contextlib import suppress
from pathlib import Path
from typing import Any

from holdfast.base import yaml_files
from holdfast.base.text import decode
from holdfast.profiles.variables import substitute_variables

_MAX_BYTES = 64 * yaml_files.MEGABYTE  # searched within a second
_QUOTES = "\"'\u201c\u201d\u201e\u2018\u2019"
_BLOCK = re.compile(r"^[\"']?(\w{1,20})\b.*(?:\n(?![\w\"']).*)*", re.MULTILINE)  # a key at the margin, and all below it
_PAIR = re.compile(
    rf"\b(\w{{1,20}})[{_QUOTES}]?[^\S\n]*[:=][^\S\n]*"
    rf"(?=[{_QUOTES}]([^{_QUOTES}\n]*)|((?:\$\{{\w+\}}|[^\s,{{}}\[\]])+))"
)


def contexts_in(file: Path) -> list[str]:
    """Return the kubeconfig contexts that a possibly invalid profile seems to name.

    Raises UnreadableYaml on I/O errors.
    """
    with suppress(yaml_files.UnreadableYaml):
        document = yaml_files.read(file)
        has_duplicate_key = any(_resembles(key, "context", "cluster") for _, _, key in document.duplicate_keys)
        if not has_duplicate_key and (contexts := _contexts_in_yaml(substitute_variables(document.body)[0])):
            return contexts
    data = yaml_files.read_first_bytes(file, _MAX_BYTES)
    return _contexts_in_text(decode(data, errors="replace"))


def projects_in(file: Path) -> list[str]:
    """Return the Compose projects that a possibly invalid profile names. Raises UnreadableYaml on I/O errors."""
    with suppress(yaml_files.UnreadableYaml, LookupError, TypeError):
        return [str(substitute_variables(yaml_files.read(file).body)[0]["compose"]["project"])]
    text = decode(yaml_files.read_first_bytes(file, _MAX_BYTES), errors="replace")
    return re.findall(r"""(?ms)^compose:.*?\bproject:\s*["']?([a-z0-9][a-z0-9_-]*)""", text)


def _contexts_in_yaml(body: Any) -> list[str]:
    """Return the values of keys like `context`, under `cluster` or at the top level of a parsed profile."""
    top = body if isinstance(body, dict) else {}
    sections = [value for key, value in top.items() if isinstance(value, dict) and _resembles(key, "cluster")]
    contexts: list[str] = []
    for section in (*sections, top):
        for key, value in section.items():
            if _resembles(key, "context") and value and isinstance(value, str | int | float):
                contexts.append(str(value).strip(_QUOTES))
    return contexts


def _contexts_in_text(text: str) -> list[str]:
    """Return the values of keys like `context` in a profile that is not valid YAML, by pattern matching."""
    text = re.sub(r"(^|\s)#.*", "", text.replace("\r", "\n"))
    blocks = [(match[1], match[0]) for match in _BLOCK.finditer(text)]
    sections = [block for key, block in blocks if _resembles(key, "context", "cluster")] or [
        text[: yaml_files.MEGABYTE]
    ]
    contexts: list[str] = []
    for section in sections:
        for key, value in _pairs(section):
            if value not in ("", "null", "~") and _resembles(key, "context"):
                contexts.append(value)
    for key, block in blocks:
        if key == "variables":
            declared = dict.fromkeys(re.findall(r"\w+", block)) | dict(_pairs(block))
            contexts = substitute_variables({"variables": declared, "contexts": contexts})[0]["contexts"]
    return list(dict.fromkeys(contexts))


def _pairs(text: str) -> list[tuple[str, str]]:
    """Return every `key: value` or `key=value` pair in the first megabyte of the text."""
    return [(key, quoted or bare) for key, quoted, bare in _PAIR.findall(text[: yaml_files.MEGABYTE])]


def _resembles(key: str, *candidates: str) -> bool:
    """Return whether a key is one of the candidates, perhaps misspelt. "content" and "contains" are not "context"."""
    key = key.strip().lower()[:20]
    return key[:1] in "ck" and key != "content" and bool(difflib.get_close_matches(key, candidates, n=1, cutoff=0.8))
