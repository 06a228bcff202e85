"""Decodes the files that users write. They are UTF-8, or UTF-16 with a byte order mark, as PowerShell writes it."""

from __future__ import annotations

import webencodings


class NotUtf8(Exception):
    """A file is in another encoding. The message is a clause with the remedy."""

    def __init__(self, line: int) -> None:
        super().__init__(f"line {line} is not UTF-8: save the file as UTF-8")
        self.line = line


def decode(data: bytes, errors: str = "strict") -> str:
    """Return the text of a user's file, without its byte order mark. Raises NotUtf8."""
    try:
        return str(webencodings.decode(data, "utf-8", errors)[0])
    except UnicodeDecodeError as error:
        raise NotUtf8(error.object.count(b"\n", 0, error.start) + 1) from error


def encode_like(original: bytes, text: str) -> bytes:
    """Return a file's new text in its original encoding, with the byte order mark if it had one."""
    old_text, encoding = webencodings.decode(original, "utf-8", "strict")
    mark = original.removesuffix(webencodings.encode(old_text, encoding))
    return mark + bytes(webencodings.encode(text, encoding))
