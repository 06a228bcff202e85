"""Searches logs for secrets: those that the scenario used, and the namespace's Secrets."""

from __future__ import annotations

import base64
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.checks.web.logs import ContainerLog, parsed
from holdfast.report.redaction import REDACTOR, spellings
from holdfast.scenario.platform.installation import Installation

_SHORTEST = 8  # characters: shorter values stand in ordinary text by accident
_SHORTEST_PART = 20  # characters of a part of a token; a shorter part says nothing
_TOKEN = re.compile(r"eyJ[\w-]{5,}\.eyJ[\w-]{5,}\.[\w-]{5,}")  # any JWT


def all_secrets(system: Installation, used: Mapping[str, str]) -> Mapping[str, str]:
    """Maps each used or stored secret value to its kind, and registers it for redaction."""
    found = dict(used)
    for body in system.cluster.list("secrets", system.namespace):
        for key, coded in body.get("data", {}).items():
            value = base64.b64decode(coded).decode(errors="replace")
            found[value] = "key" if key.endswith("KEY") else "password"
    for value in found:
        REDACTOR.register(value)
    return {value: what for value, what in found.items() if len(value) >= _SHORTEST}


def keep_secrets(secrets: Mapping[str, str]) -> ComplaintMatcher[Sequence[ContainerLog]]:
    """Matches logs with none of these values in any encoding, and no JWT."""
    kinds = {form: what for value, what in secrets.items() for form in _forms(value, what)}

    def complaints(logs: Sequence[ContainerLog]) -> list[str]:
        if not any(log.text for log in logs) or not secrets:
            raise Unknown("no log could be read, or no secret is known: nothing can be said")
        found = Counter(
            f"{what} found in the log of a {log.title} pod ({log.pod}, {_event(line)})"
            for log in logs
            for what, line in _hits(log, kinds)
        )
        return [f"{text}, {times} times" for text, times in found.items()]

    return without_complaints("no password, token, cookie or key in any line of any pod", complaints)


def _hits(log: ContainerLog, kinds: Mapping[str, str]) -> Iterator[tuple[str, str]]:
    """Each line with a secret, and what it is; the text is searched as a whole first, because it is long."""
    present = {form: what for form, what in kinds.items() if form in log.text}
    if not present and not _TOKEN.search(log.text):
        return
    for line in log.lines():
        what = next((what for form, what in present.items() if form in line), "")
        if what or _TOKEN.search(line):
            yield what or "token", line


def _forms(value: str, what: str) -> set[str]:
    parts = value.split(".")[1:] if what == "token" else []  # the JWT header is the same in every token
    long = [part for part in parts if len(part) >= _SHORTEST_PART]
    return {form for text in [value, *long] for form in spellings(text) if len(form) >= _SHORTEST}


def _event(line: str) -> str:
    """Identifies a line without quoting anything secret."""
    event = str(parsed(line).get("event", ""))
    return f"event {event}" if re.fullmatch(r"[a-z_.]{1,40}", event) else "an unstructured line"
