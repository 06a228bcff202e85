"""Buffers sensitive results, such as a customer's session, which must stay out of the journal.

Anyone with the observer's token can read any journal, for hours. These facts are only in memory, and fetching them
needs the key with which the run was started.
"""

from __future__ import annotations

import hmac
import json
from collections import deque
from collections.abc import Mapping
from typing import Any

BUFFER_FULL_MESSAGE = "the observer has no memory left for customer sessions: lower `most_per_second` in the profile"
_MAX_BUFFER_BYTES = 32 * 2**20  # bytes of unfetched entries; the pod has 256 MiB
_BATCH_BYTES = 2**20  # bytes per response


class PrivateFacts:
    """A queue of one run's sensitive results, numbered from 0. A run without a key stores none."""

    def __init__(self, key: str) -> None:
        self._key = key.encode()
        self._entries: deque[str] = deque()
        self._first_index = self._bytes = 0

    @property
    def is_full(self) -> bool:
        """Whether the sensitive results that holdfast has not fetched yet exceed the buffer's limit of 32 MiB."""
        return self._bytes > _MAX_BUFFER_BYTES

    def add(self, probe: str, seq: int, facts: Mapping[str, Any]) -> None:
        """Buffer the sensitive results (`facts`) of one request, such as session cookies, until holdfast
        fetches them.
        """
        if facts and self._key:
            text = json.dumps([probe, seq, facts])
            self._entries.append(text)
            self._bytes += len(text)

    def fetch(self, key: str, start: int) -> dict[str, Any]:
        """Return buffered sensitive results from index `start` on, as `{"facts": [...], "more": bool}`.

        Earlier entries are deleted. The returned ones are kept, in case this response gets lost. Raises ValueError
        unless `key` is the secret with which the run was started.
        """
        if not hmac.compare_digest(key.encode(), self._key):
            raise ValueError("the key does not match the one with which this probe run was started")
        while self._entries and self._first_index < start:
            self._first_index += 1
            self._bytes -= len(self._entries.popleft())
        batch, size = list[str](), 0
        for text in self._entries:
            batch.append(text)
            size += len(text)
            if size > _BATCH_BYTES:
                break
        return {"facts": batch, "more": len(batch) < len(self._entries)}

    def forget(self) -> None:
        """Delete all buffered entries."""
        self._entries.clear()
        self._bytes = 0
