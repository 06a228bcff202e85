"""Reads the file of a recording as text."""

from __future__ import annotations

import json
from pathlib import Path

from holdfast.base.yaml_files import MEGABYTE, Unreadable, head_of


def text_of(file: Path, max_megabytes: int) -> str:
    """Read a text file, detecting its encoding. Raises Unreadable if it is too large, empty or an archive."""
    data = head_of(file, max_megabytes * MEGABYTE + 1)
    if len(data) > max_megabytes * MEGABYTE:
        raise TooLarge(f"it is larger than {max_megabytes} MB")
    if data.startswith((b"PK\x03\x04", b"\x1f\x8b")):
        raise Unreadable("it is an archive, which must be unpacked first")
    try:
        text = data.decode(json.detect_encoding(data))
    except UnicodeError:  # probably saved by a Windows editor
        text = data.decode("cp1252", errors="replace")
    if not text.strip():
        raise Unreadable("it is empty")
    return text


class TooLarge(Unreadable):
    """The recording exceeds a size limit, so the user should record a shorter journey."""
