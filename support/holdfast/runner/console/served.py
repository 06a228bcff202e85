"""Whether customers are served right now, from the newest lines of the observer's journal. It judges nothing.

The lines are read beside the scenario's own reading, into no `Journal`: nothing that a verdict uses is touched.
"""

from __future__ import annotations

import json
from collections import Counter
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any, Literal

from holdfast.verdicts.attempts import Attempt

if TYPE_CHECKING:
    from holdfast.scenario.traffic import Traffic

State = Literal["served", "in part", "not served", "unknown", ""]  # empty: there is nothing to say
EVERY_S = 2.0  # between two looks; a step that waits for the journal reads it eight times as often
_WITHIN_S = 3.0
_TAIL = 64_000  # bytes that are parsed of each look: some hundred lines
_BEHIND = 900_000  # bytes; the agent sends a megabyte at most, so more is waiting
_HANGING = 3  # attempts begun since the last answer
_STALE = 5  # looks without news of a probe
_FIELDS = ("probe", "seq", "end", "outcome", "error", "status", "answered_by")


class Served:
    """Follows the traffic of one scenario from a fault on."""

    def __init__(self, traffic: Traffic) -> None:
        self.traffic = traffic
        self._read: dict[int, int] = {}  # bytes, by agent
        self._unanswered = Counter[str]()
        self._looks = 0
        self._known: dict[str, tuple[int, State, str]] = {}  # by probe: the look, the state, and why

    def look(self) -> tuple[State, str]:
        """One request to each agent. The state of the worst way in, and a sentence. Raises nothing."""
        self._looks += 1
        who = self.traffic.specification.clients_noun
        try:
            lines = list(self._newest())
            if any(line["event"] == "end" for line in lines):
                return "", ""
            self._take(lines)
        except Exception:  # whoever needs the journal for a verdict says what is wrong
            self._known.clear()
            return "unknown", f"not known whether {who} are served: the observer cannot be read just now"
        probes = [one for one in self.traffic.judged_probes if one in self.traffic.run.journal.rates]
        fresh = {one: self._known[one] for one in probes if self._looks - self._known.get(one, (-_STALE,))[0] < _STALE}
        worst: tuple[tuple[State, str], ...] = (
            ("not served", f"{who} are NOT served"),
            ("in part", f"some {who} are not served"),
        )
        for state, sentence in worst:
            if ways := [one for one in fresh if fresh[one][1] == state]:
                named = f" ({', '.join(self.traffic.all_titles.get(one, one) for one in ways)})"
                return state, f"{sentence}{named if len(probes) > 1 else ''}: {fresh[ways[0]][2]}"
        if not fresh or len(fresh) < len(probes):
            return "unknown", f"not known whether {who} are served: the observer has no news"
        return "served", f"{who} are served"

    def _newest(self) -> Iterator[dict[str, Any]]:
        run = self.traffic.run
        for number, (agent, known) in enumerate(run.sources()):
            last = self._read.get(number)
            start = known if last is None else max(last, known - _TAIL)
            piece = agent.lines(run.name, start, _WITHIN_S)
            self._read[number] = start + len(piece)
            if len(piece) > _BEHIND:
                raise BufferError("these are not the newest lines")
            cut = len(piece) > _TAIL or start not in (last, known)  # so it may begin inside a line
            yield from map(json.loads, piece[-_TAIL:].splitlines()[cut:])

    def _take(self, lines: list[dict[str, Any]]) -> None:
        ended: dict[str, list[Attempt]] = {}
        for line in lines:
            if line["event"] == "intent":
                self._unanswered[line["probe"]] += 1
            elif line["event"] in ("outcome", "throttled", "unsent"):
                del self._unanswered[line["probe"]]
            if line["event"] == "outcome":
                attempt = Attempt(planned=0.0, start=0.0, **{name: line[name] for name in _FIELDS if name in line})
                ended.setdefault(attempt.probe, []).append(self.traffic.noticed(attempt))
        for probe, count in self._unanswered.items():
            if count >= _HANGING and probe not in ended:
                self._known[probe] = (self._looks, "not served", "no answer")
        for probe, attempts in ended.items():
            failed = [one for one in attempts if not one.ok]
            why = " ".join((failed[-1].error or f"status {failed[-1].status}").split()) if failed else ""
            if 0 < len(failed) < len(attempts):
                self._known[probe] = (self._looks, "in part", f"{len(failed)} of {len(attempts)} failed: {why}")
            else:
                self._known[probe] = (self._looks, "not served" if failed else "served", why)
