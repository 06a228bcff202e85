"""Encodes the fields and files of a form, as a browser does."""

from __future__ import annotations

import base64
import mimetypes
import re
import secrets
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlencode

from . import templates

URL_ENCODED, MULTIPART = "application/x-www-form-urlencoded", "multipart/form-data"
_ANY_BYTES = "application/octet-stream"
_UNKNOWN_CHARACTER = "xmlcharrefreplace"
_IN_QUOTES = str.maketrans({'"': "%22", "\r": "%0D", "\n": "%0A"})


@dataclass(frozen=True, slots=True)
class File:
    """By default, what a browser sends for a file that was not chosen."""

    name: str = ""
    kind: str = _ANY_BYTES
    content: bytes = b""


Fields = Sequence[tuple[str, str | File]]


def files_of(step: Mapping[str, Any], values: Mapping[str, Any], stored: Mapping[str, str]) -> list[tuple[str, File]]:
    """The uploads of a step, by field. `stored`: the content of each path, in base64. Raises NoValue."""

    def file(one: Mapping[str, Any]) -> File:
        name, path = templates.text(one["name"], values) or one["path"].rpartition("/")[2], one["path"]
        content = base64.b64decode(stored[path]) if path else templates.text(one["text"], values).encode()
        return File(name, one["type"] or mimetypes.guess_type(name)[0] or _ANY_BYTES, content)

    return [(templates.text(name, values), file(one)) for name, many in step["files"].items() for one in many]


def as_typed(text: str) -> str:
    """With the line breaks that a browser sends."""
    return re.sub(r"\r\n|\r|\n", "\r\n", text)


def query(fields: Fields, charset: str = "utf-8") -> str:
    return urlencode(_texts(fields), encoding=charset, errors=_UNKNOWN_CHARACTER)


def body(fields: Fields, enctype: str, charset: str = "utf-8") -> tuple[str, bytes]:
    """The content type, and the content."""
    if enctype == "text/plain":
        lines = "".join(f"{name}={value}\r\n" for name, value in _texts(fields))
        return enctype, lines.encode(charset, _UNKNOWN_CHARACTER)
    if enctype != MULTIPART:
        return URL_ENCODED, query(fields, charset).encode()
    boundary, parts = f"holdfast{secrets.token_hex(12)}", []
    for name, value in fields:
        head = f'--{boundary}\r\nContent-Disposition: form-data; name="{name.translate(_IN_QUOTES)}"'
        if isinstance(value, File):
            head += f'; filename="{value.name.translate(_IN_QUOTES)}"\r\nContent-Type: {value.kind}'
        content = value.content if isinstance(value, File) else value.encode(charset, _UNKNOWN_CHARACTER)
        parts.append(b"%b\r\n\r\n%b\r\n" % (head.encode(charset, _UNKNOWN_CHARACTER), content))
    return f"{MULTIPART}; boundary={boundary}", b"".join(parts) + f"--{boundary}--\r\n".encode()


def _texts(fields: Fields) -> list[tuple[str, str]]:
    return [(name, value.name if isinstance(value, File) else value) for name, value in fields]
