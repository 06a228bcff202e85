"""Masks secrets in what behave's own formatters and reporters write, because they print a feature's text as it is."""

from __future__ import annotations

from typing import Any

from behave.formatter.base import StreamOpener

from holdfast.facts.redaction import REDACTOR


class MaskedStream:
    """A text stream that masks the known secrets. It applies no patterns, which could damage JSON or XML."""

    def __init__(self, stream: Any) -> None:
        self._stream = stream

    def write(self, text: str) -> Any:
        return self._stream.write(REDACTOR.mask_registered(text))

    def __getattr__(self, name: str) -> Any:
        return getattr(self._stream, name)


class MaskedOutput(StreamOpener):  # type: ignore[misc]
    """The output of a formatter, whose stream is a `MaskedStream`."""

    def __init__(self, output: StreamOpener) -> None:
        super().__init__(output.name, encoding=output.encoding)
        self.stream = MaskedStream(output.stream) if output.stream else None
        self.should_close_stream = output.should_close_stream

    def open(self) -> Any:
        if not isinstance(super().open(), MaskedStream):
            self.stream = MaskedStream(self.stream)
        return self.stream
