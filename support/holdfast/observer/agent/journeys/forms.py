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
_OCTET_STREAM = "application/octet-stream"
_UNKNOWN_CHARACTER = "xmlcharrefreplace"
_QUOTED_ESCAPES = str.maketrans({'"': "%22", "\r": "%0D", "\n": "%0A"})


@dataclass(frozen=True, slots=True)
class File:
    """A file to upload. The defaults are what a browser sends for an empty file input."""

    name: str = ""
    content_type: str = _OCTET_STREAM
    content: bytes = b""


Fields = Sequence[tuple[str, str | File]]


def uploads_of(step: Mapping[str, Any], values: Mapping[str, Any], stored: Mapping[str, str]) -> list[tuple[str, File]]:
    """Return the files that a journey step uploads, as (form field name, file) pairs.

    `stored` maps file paths to base64 content. Placeholders are filled from `values`; a missing one raises `NoValue`.
    """
    files: list[tuple[str, File]] = []
    for field_template, uploads in step["files"].items():
        for upload in uploads:
            field_name = templates.render_text(field_template, values)
            path = upload["path"]
            name = templates.render_text(upload["name"], values) or path.rpartition("/")[2]
            content = base64.b64decode(stored[path]) if path else templates.render_text(upload["text"], values).encode()
            content_type = upload["type"] or mimetypes.guess_type(name)[0] or _OCTET_STREAM
            files.append((field_name, File(name, content_type, content)))
    return files


def with_crlf(text: str) -> str:
    """Convert all line breaks to CRLF, as a browser does in form fields."""
    return re.sub(r"\r\n|\r|\n", "\r\n", text)


def encode_query(fields: Fields, charset: str = "utf-8") -> str:
    """Encode form fields as a URL query string."""
    return urlencode(_as_text_fields(fields), encoding=charset, errors=_UNKNOWN_CHARACTER)


def encode_body(fields: Fields, enctype: str, charset: str = "utf-8") -> tuple[str, bytes]:
    """Encode form fields as a request body, and return (content type, body)."""
    if enctype == "text/plain":
        lines = "".join(f"{name}={value}\r\n" for name, value in _as_text_fields(fields))
        return enctype, lines.encode(charset, _UNKNOWN_CHARACTER)
    if enctype != MULTIPART:
        return URL_ENCODED, encode_query(fields, charset).encode()
    boundary, parts = f"holdfast{secrets.token_hex(12)}", []
    for name, value in fields:
        head = f'--{boundary}\r\nContent-Disposition: form-data; name="{name.translate(_QUOTED_ESCAPES)}"'
        if isinstance(value, File):
            head += f'; filename="{value.name.translate(_QUOTED_ESCAPES)}"\r\nContent-Type: {value.content_type}'
        content = value.content if isinstance(value, File) else value.encode(charset, _UNKNOWN_CHARACTER)
        parts.append(b"%b\r\n\r\n%b\r\n" % (head.encode(charset, _UNKNOWN_CHARACTER), content))
    return f"{MULTIPART}; boundary={boundary}", b"".join(parts) + f"--{boundary}--\r\n".encode()


def _as_text_fields(fields: Fields) -> list[tuple[str, str]]:
    """Return the fields with each file replaced by its name."""
    return [(name, value.name if isinstance(value, File) else value) for name, value in fields]
