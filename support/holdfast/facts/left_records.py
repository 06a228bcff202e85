"""The test data that this run has left. Each scenario attaches its own, and the report adds them up."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import asdict
from pathlib import Path
from typing import Any

from holdfast.facts.attach import attach_json, read_attached
from holdfast.observer import leftovers

_ATTACHMENT_NAME = "Test data that was left"


def attach_left_record(namespace: str, record: leftovers.LeftoverRecord) -> None:
    """Attach a record of test data that the running scenario has not removed."""
    attach_json(_ATTACHMENT_NAME, {"namespace": namespace, "record": asdict(record)})


def read_left_notices(attempts: Iterable[Mapping[str, Any]], results: Path) -> list[str]:
    """Return a notice for each kind of test data that these Allure results of a folder have left."""
    by_namespace: dict[str, set[leftovers.LeftoverRecord]] = {}
    for result in attempts:
        for attached in read_attached(result, results, _ATTACHMENT_NAME):
            by_namespace.setdefault(attached["namespace"], set()).add(leftovers.LeftoverRecord(**attached["record"]))
    notices = []
    for namespace, records in sorted(by_namespace.items()):
        oldest_first = sorted(records, key=lambda record: (record.at, record.what, record.prefix))
        notices += leftovers.describe(namespace, oldest_first)
    return notices
