"""Searches logs for secrets: those that the scenario used, and the namespace's Secrets."""

from __future__ import annotations

import base64
import re
from collections import Counter
from collections.abc import Iterator, Mapping, Sequence

from holdfast.base.errors import Unknown
from holdfast.base.matchers import ComplaintMatcher, without_complaints
from holdfast.checks.web.logs import ContainerLog, parse_json_line
from holdfast.facts.redaction import REDACTOR, encoded_forms
from holdfast.scenario.platform.installation import Installation

_MIN_SECRET_LENGTH = 8  # shorter values occur in ordinary text by accident
_MIN_TOKEN_PART_LENGTH = 20
_TOKEN = re.compile(r"eyJ[\w-]{5,}\.eyJ[\w-]{5,}\.[\w-]{5,}")  # any JWT


def all_secrets(system: Installation, used: Mapping[str, str]) -> Mapping[str, str]:
    """Return the `used` secrets and those of the namespace, each mapped to its kind, such as "password".

    All of them are registered for redaction.
    """
    kinds = dict(used)
    if not system.platform.is_kubernetes:
        kinds |= dict.fromkeys(system.platform.stored_secrets(system.profile), "password")
    else:
        for body in system.cluster.list("secrets", system.namespace):
            for key, encoded in body.get("data", {}).items():
                value = base64.b64decode(encoded).decode(errors="replace")
                kinds[value] = "key" if key.endswith("KEY") else "password"
    for value in kinds:
        REDACTOR.register(value)
    return {value: kind for value, kind in kinds.items() if len(value) >= _MIN_SECRET_LENGTH}


def contain_no_secret(secrets: Mapping[str, str]) -> ComplaintMatcher[Sequence[ContainerLog]]:
    """Match logs with none of these values in any encoding, and no JWT."""
    kinds: dict[str, str] = {}
    for value, kind in secrets.items():
        kinds.update(dict.fromkeys(_searchable_forms(value, kind), kind))

    def complaints(logs: Sequence[ContainerLog]) -> list[str]:
        if not any(log.text for log in logs):
            raise Unknown("no log could be read")
        if not secrets:
            raise Unknown("there is no secret to search for")
        leaks: Counter[str] = Counter()
        for log in logs:
            for kind, line in _lines_with_secrets(log, kinds):
                leaks[f"{kind} found in the log of a {log.title} pod ({log.pod}, {_describe_line(line)})"] += 1
        return [f"{text}, {times} times" for text, times in leaks.items()]

    return without_complaints("no password, token, cookie or key in any line of any pod", complaints)


def _lines_with_secrets(log: ContainerLog, kinds: Mapping[str, str]) -> Iterator[tuple[str, str]]:
    """Yield (kind of secret, line) for each log line that contains a JWT or one of the keys of `kinds`.

    The log is searched as a whole first, which is faster for a long one.
    """
    present = {form: kind for form, kind in kinds.items() if form in log.text}
    if not present and not _TOKEN.search(log.text):
        return
    for line in log.lines():
        kind = next((kind for form, kind in present.items() if form in line), "")
        if kind or _TOKEN.search(line):
            yield kind or "token", line


def _searchable_forms(value: str, kind: str) -> set[str]:
    """Return the encodings in which a secret, or the payload or signature of a token, could appear in a log."""
    parts = value.split(".")[1:] if kind == "token" else []  # the JWT header is the same in every token
    long = [part for part in parts if len(part) >= _MIN_TOKEN_PART_LENGTH]
    forms: set[str] = set()
    for text in [value, *long]:
        forms.update(form for form in encoded_forms(text) if len(form) >= _MIN_SECRET_LENGTH)
    return forms


def _describe_line(line: str) -> str:
    """Identify a log line by its event name, without quoting anything that could be secret."""
    event = str(parse_json_line(line).get("event", ""))
    return f"event {event}" if re.fullmatch(r"[a-z_.]{1,40}", event) else "an unstructured line"
