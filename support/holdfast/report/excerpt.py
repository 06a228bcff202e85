"""Selects the results for the renderer: every scenario, and as many attachments as one HTML file can hold."""

from __future__ import annotations

import json
import re
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from holdfast.report import allure_view
from holdfast.report.verdict import RED

MAX_REPORT_BYTES = 50 * 2**20  # bytes per report; rendering adds half as much again, and Node's limit is 512 MiB
_MAX_TEXT_CHARS = 1000  # for the texts of a result whose attachments are left out


def copy_within_limit(results: Path, into: Path, max_bytes: int = MAX_REPORT_BYTES) -> int:
    """Copy all results to a new folder, with as many attachments as fit into `max_bytes`.

    Failed and inconclusive results have priority. Return the number of results whose attachments were left out.
    """
    into.mkdir(parents=True)
    handled: set[Path] = set()
    stripped_count = 0
    for file in sorted(results.glob("*-result.json"), key=_failures_first):
        result = _read_result(file)
        attached = [results / name for name in _attachment_files(result) if (results / name).is_file()]
        handled |= {file, *attached}
        size = sum(path.stat().st_size for path in (file, *attached))
        if size > max_bytes:
            result = _replace_attachments_with_note(result, file)
            attached = []
            size = 0
            stripped_count += 1
        max_bytes -= size
        allure_view.shape(result)
        allure_view.fold_attachments(result)
        # The renderer reads a description as Markdown, where an image would be fetched from its address.
        result["description"] = re.sub(r"!(?=\[)", "!\u200b", result.get("description", ""))
        (into / file.name).write_text(json.dumps(result), encoding="utf-8")
        for attachment in attached:
            shutil.copyfile(attachment, into / attachment.name)
    for other in set(results.iterdir()) - handled:
        if other.is_file():
            shutil.copyfile(other, into / other.name)
    return stripped_count


def _read_result(file: Path) -> dict[str, Any]:
    return dict(json.loads(file.read_text(encoding="utf-8")))


def _failures_first(file: Path) -> tuple[bool, int]:
    """Return a sort key for result files: failed and inconclusive ones first, then by end time."""
    result = _read_result(file)
    return result.get("status") not in RED, result.get("stop", 0)


def _attachment_files(result: dict[str, Any]) -> Iterator[str]:
    """Yield the file names of the attachments of a result and its steps."""
    yield from (attachment["source"] for attachment in result.get("attachments", ()))
    for step in result.get("steps", ()):
        yield from _attachment_files(step)


def _replace_attachments_with_note(result: dict[str, Any], file: Path) -> dict[str, Any]:
    """Return a result without its attachments, and with a note that says where to find them."""
    note = f"**The evidence is left out of this large report.** `{file.parent.name}/{file.name}` names its files."
    return _strip_result(result) | {"description": f"{note}\n\n{result.get('description', '')[:_MAX_TEXT_CHARS]}"}


def _strip_result(result: dict[str, Any]) -> dict[str, Any]:
    """Return a copy of a result or step without attachments, inline HTML or stack trace, and with a short message."""
    stripped = {
        key: value for key, value in result.items() if key not in ("attachments", "descriptionHtml", "statusDetails")
    }
    if message := result.get("statusDetails", {}).get("message"):
        stripped["statusDetails"] = {"message": message[:_MAX_TEXT_CHARS]}
    return stripped | {"steps": [_strip_result(step) for step in result.get("steps", ())]}
