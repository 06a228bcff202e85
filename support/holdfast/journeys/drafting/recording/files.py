"""Reads the file of a recording as text."""

from __future__ import annotations

from pathlib import Path

from holdfast.base.yaml_files import MEGABYTE, UnreadableYaml, decode_text, read_first_bytes


def read_text_file(file: Path, max_megabytes: int) -> str:
    """Read a text file.

    Raises TooLarge if it exceeds `max_megabytes`, and UnreadableYaml if it is unreadable, empty or an archive.
    """
    data = read_first_bytes(file, max_megabytes * MEGABYTE + 1)
    if len(data) > max_megabytes * MEGABYTE:
        raise TooLarge(f"it is larger than {max_megabytes} MB")
    if data.startswith((b"PK\x03\x04", b"\x1f\x8b")):
        raise UnreadableYaml("it is an archive, which must be unpacked first")
    text = decode_text(data)
    if not text.strip():
        raise UnreadableYaml("it is empty")
    return text


class TooLarge(UnreadableYaml):
    """The recording exceeds a size limit, so the user should record a shorter journey."""
