"""Shows a command's output as it comes, with secrets masked, and keeps its end for the report."""

from __future__ import annotations

import codecs
import contextlib
import os
import queue
import re
import subprocess
import threading
from collections.abc import Callable
from itertools import groupby

from holdfast.base.waiting import SYSTEM_CLOCK, Deadline
from holdfast.facts.redaction import replace_control_characters
from holdfast.facts.stored_secrets import COLOUR_CODE
from holdfast.watch.masking import CommandMasker

Show = Callable[[str], object]

KEPT_CHARACTERS = 256 * 1024
_CHUNK_BYTES = 64 * 1024
_MAX_WAITING_CHARACTERS = 8 * 2**20  # beyond these, the command waits for the console, as it would without holdfast
_BACKLOG_POLL_S = 0.05
_BATCH_S = 0.5  # the Secrets are read before each batch of output, so this limits the calls to the API server
_CLOSE_TIMEOUT_S = 1.0  # a background process that the command has left keeps the pipe open
_FLUSH_TIMEOUT_S = 30.0
_ADD_MASK = re.compile(r"^ *::add-mask::(.+)", re.MULTILINE)  # how a script declares a secret to GitHub's runner
# Waits until holdfast has ended, and then empties the pipe. Without a reader, the command would die of SIGPIPE.
_SPARE_READER = ("/bin/sh", "-c", "read _ <&1; exec cat >/dev/null")


class CommandOutput:
    """Reads the pipes of one command. With `shows_prompts`, it does not wait for the end of a line."""

    def __init__(self, masker: CommandMasker, *, shows_prompts: bool = False, is_read_by_github: bool = False) -> None:
        self._masker = masker
        self._shows_prompts = shows_prompts
        self._is_read_by_github = is_read_by_github
        self._waiting: queue.Queue[tuple[Show, str]] = queue.Queue()
        self._waiting_characters = 0
        self._readers: list[threading.Thread] = []
        self._printer = threading.Thread(target=self._show_batches, name="command output", daemon=True)
        self._wake_printer = threading.Event()
        self._closed = False
        self._tail = ""
        self._is_cut = False
        self._printer.start()

    def open_pipe(self, show: Show) -> int:
        """Return a file descriptor whose data goes to `show`. The caller closes it once the command has it."""
        read_end, write_end = os.pipe()
        lifeline_end, lifeline = os.pipe()
        spare_reader = subprocess.Popen(
            _SPARE_READER,
            stdin=read_end,
            stdout=lifeline_end,
            stderr=subprocess.DEVNULL,
            env={"PATH": os.defpath},
            start_new_session=True,
        )
        os.close(lifeline_end)

        def read() -> None:
            try:
                self._read_lines(read_end, show)
            finally:
                os.close(read_end)
                os.close(lifeline)
            spare_reader.wait()

        self._readers.append(threading.Thread(target=read, name="command pipe", daemon=True))
        self._readers[-1].start()
        return write_end

    def close(self) -> None:
        """Show the rest of the output. Whatever comes later is discarded."""
        self._wake_printer.set()
        deadline = Deadline(_CLOSE_TIMEOUT_S)
        for reader in self._readers:
            reader.join(deadline.left())
        self._closed = True
        self._wake_printer.set()
        self._printer.join(_FLUSH_TIMEOUT_S)

    def text(self) -> str:
        """Return the end of the output, without secrets and colours."""
        text = self._tail
        if self._is_cut:  # half a secret would not be recognised, so the partial first line goes too
            text = "(The earlier output is left out.)\n" + text.partition("\n")[2]
        return replace_control_characters(self._masker.mask(COLOUR_CODE.sub("", text)))

    def _read_lines(self, descriptor: int, show: Show) -> None:
        """Queue whole lines, because a secret is recognised only in one piece."""
        decoder = codecs.getincrementaldecoder("utf-8")("replace")
        unfinished = ""
        while (chunk := os.read(descriptor, _CHUNK_BYTES)) and not self._closed:
            text = unfinished + decoder.decode(chunk)
            end = max(text.rfind("\n"), text.rfind("\r")) + 1
            if self._shows_prompts or len(text) - end > _CHUNK_BYTES:
                end = len(text)
            unfinished = text[end:]
            self._enqueue(show, text[:end])
        if unfinished:
            self._enqueue(show, f"{unfinished}\n")

    def _enqueue(self, show: Show, text: str) -> None:
        while self._waiting_characters > _MAX_WAITING_CHARACTERS and not self._closed:
            self._wake_printer.set()
            SYSTEM_CLOCK.sleep(_BACKLOG_POLL_S)
        if text:
            self._waiting_characters += len(text)
            self._waiting.put((show, text))

    def _show_batches(self) -> None:
        while not (self._closed and self._waiting.empty()):
            self._wake_printer.wait(_BATCH_S)
            self._wake_printer.clear()
            self._waiting_characters = 0
            batch = [self._waiting.get() for _ in range(self._waiting.qsize())]
            if batch:
                with contextlib.suppress(Exception):  # if this thread died, the command would block on a full pipe
                    self._show_batch(batch)

    def _show_batch(self, batch: list[tuple[Show, str]]) -> None:
        new_text = "".join(text for _, text in batch)
        self._masker.add(_ADD_MASK.findall(new_text))
        everything = self._tail + new_text
        self._is_cut |= len(everything) > KEPT_CHARACTERS
        self._tail = everything[-KEPT_CHARACTERS:]
        self._masker.refresh()
        for show, chunks in groupby(batch, key=lambda chunk: chunk[0]):
            text = "".join(text for _, text in chunks)
            if self._is_read_by_github:  # it does not log these lines, and needs them to mask the job's later steps
                for secret in _ADD_MASK.findall(text):
                    show(f"::add-mask::{secret}\n")
                text = _ADD_MASK.sub("", text)
            show(self._masker.mask(text))
