"""Searches an invalid profile for its kubeconfig context, so that `holdfast halt` can still find the cluster.

The text is not parsed, because the mistake may be in its syntax.
"""

from __future__ import annotations

import difflib
import os
import re
from pathlib import Path

from holdfast.base.text import decode
from holdfast.base.yaml_files import MEGABYTE, read_first_bytes

_MAX_BYTES = 8 * MEGABYTE
_COMMENT = re.compile(r"(?<!\S)#.*")
_CLUSTER_SECTION = re.compile(r"^cluster\b.*(?:\n(?!\w).*)*", re.MULTILINE)
_QUOTES = "\"'\u201c\u201d\u2018\u2019"
_PAIR = re.compile(
    rf"\b(\w+)[{_QUOTES}]?[^\S\n]*:[^\S\n]*(?=[{_QUOTES}]([^{_QUOTES}\n]*)|((?:\$\{{\w+\}}|[^\n,{{}}\[\]]){{1,253}}))"
)


def contexts_in(file: Path) -> list[str]:
    """Return the kubeconfig contexts that a profile seems to name. Raises UnreadableYaml on I/O errors."""
    text = _COMMENT.sub("", decode(read_first_bytes(file, _MAX_BYTES), errors="replace").replace("\r", "\n"))
    variables = dict(_pairs(text)) | {name: value for name, value in os.environ.items() if value}
    contexts = []
    for key, value in _pairs("\n".join(_CLUSTER_SECTION.findall(text)) or text):
        is_context = key != "content" and difflib.get_close_matches(key.lower(), ["context"], cutoff=0.8)
        if is_context and value not in ("", "null", "~"):
            contexts.append(re.sub(r"\$\{(\w+)\}", lambda match: variables.get(match[1], match[0]), value))
    return contexts


def _pairs(text: str) -> list[tuple[str, str]]:
    return [(key, quoted or bare.strip()) for key, quoted, bare in _PAIR.findall(text)]
