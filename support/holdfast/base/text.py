"""Decodes the files that users write. They must be UTF-8, with or without a byte order mark."""

from __future__ import annotations


class NotUtf8(Exception):
    """A file is in another encoding. The message is a clause with the remedy."""

    def __init__(self, line: int) -> None:
        super().__init__(f"line {line} is not UTF-8: save the file as UTF-8")
        self.line = line


def decode(data: bytes) -> str:
    """Return the text of a user's file. Raises NotUtf8."""
    try:
        return data.decode("utf-8-sig")
    except UnicodeDecodeError as error:
        raise NotUtf8(error.object.count(b"\n", 0, error.start) + 1) from error
