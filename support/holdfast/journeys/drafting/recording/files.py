"""Reads the file of a recording as text."""

from __future__ import annotations

import json
from pathlib import Path

from holdfast.base.yaml_files import MEGABYTE, Unreadable, head_of


def text_of(file: Path, most_megabytes: int) -> str:
    """Raises Unreadable."""
    data = head_of(file, most_megabytes * MEGABYTE + 1)
    if len(data) > most_megabytes * MEGABYTE:
        raise TooLarge(f"it is larger than {most_megabytes} MB")
    if data.startswith((b"PK\x03\x04", b"\x1f\x8b")):
        raise Unreadable("it is an archive, which must be unpacked first")
    try:
        text = data.decode(json.detect_encoding(data))
    except UnicodeError:  # saved by an editor of Windows
        text = data.decode("cp1252", errors="replace")
    if not text.strip():
        raise Unreadable("it is empty")
    return text


class TooLarge(Unreadable):
    """Its remedy is another than that for a wrong file."""
