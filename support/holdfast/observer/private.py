"""Fetches sensitive results, such as sessions, which the agent keeps out of the journal. See agent/private.py."""

from __future__ import annotations

import json
import secrets
from collections.abc import Callable
from typing import Any

from holdfast.verdicts.attempts import Attempt


class FetchedFacts:
    """The local copy of one probe run's sensitive results. `call` sends a request to the run's agent."""

    def __init__(self, run: str, call: Callable[[str, str, dict[str, Any], float], dict[str, Any]]) -> None:
        self.key = secrets.token_hex()
        self._run, self._call = run, call
        self._texts: dict[tuple[str, int], str] = {}
        self._fetched = 0

    def continued_by(self, run: str, call: Callable[[str, str, dict[str, Any], float], dict[str, Any]]) -> FetchedFacts:
        """Return an object that adds the results of another observer's run, with the same key, to this copy."""
        successor = FetchedFacts(run, call)
        successor.key, successor._texts = self.key, self._texts
        return successor

    def fetch(self, within: float) -> None:
        """Download new sensitive results, such as session cookies, from the observer, and keep them in memory.

        This uses POST /ask, which recovers from truncated responses and keeps the access key out of URLs and audit
        logs.
        """
        more = True
        while more:
            query = {"kind": "private", "run": self._run, "key": self.key, "from": self._fetched}
            batch = self._call("POST", "ask", query, within)
            for text in batch["facts"]:
                probe, seq, _ = json.loads(text)
                self._texts[probe, seq] = text
            self._fetched += len(batch["facts"])
            more = batch["more"]

    def for_attempt(self, attempt: Attempt) -> dict[str, Any]:
        """Return an attempt's sensitive results; {} if it has none, or the agent restarted before they were fetched."""
        return self.for_key((attempt.probe, attempt.seq))

    def for_key(self, key: tuple[str, int]) -> dict[str, Any]:
        """Return the sensitive results of the attempt with this probe and sequence number, or {}."""
        text = self._texts.get(key)
        return dict(json.loads(text)[-1]) if text else {}
