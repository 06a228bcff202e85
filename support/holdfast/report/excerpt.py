"""Selects the results for the renderer: every scenario, and as many attachments as one HTML file can hold."""

from __future__ import annotations

import json
import re
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from holdfast.report.verdict import RED

EVIDENCE = 50 * 2**20  # bytes in one page; it grows by half of that again, and Node ends at 512 MiB
_KEPT = 1000  # characters of a text of a result whose evidence is left out


def copy(results: Path, into: Path, room: int = EVIDENCE) -> int:
    """Copies results, attachments of red ones first; returns how many lost theirs for lack of room."""
    into.mkdir(parents=True)
    files, own, without = list(results.glob("*-result.json")), set(), 0
    for file in sorted(files, key=_rank):
        told = _read(file)
        attached = [one for one in (results / name for name in _sources(told)) if one.is_file()]
        own |= {file, *attached}
        size = sum(one.stat().st_size for one in (file, *attached))
        if size > room:
            told, attached, size = _without_evidence(told, file), [], 0
            without += 1
        room -= size
        # The renderer reads a description as Markdown, where an image would be fetched from its address.
        told["description"] = re.sub(r"!(?=\[)", "!\u200b", told.get("description", ""))
        (into / file.name).write_text(json.dumps(told), encoding="utf-8")
        for one in attached:
            shutil.copyfile(one, into / one.name)
    for other in set(results.iterdir()) - own:
        if other.is_file():
            shutil.copyfile(other, into / other.name)
    return without


def _read(file: Path) -> dict[str, Any]:
    return dict(json.loads(file.read_text(encoding="utf-8")))


def _rank(file: Path) -> tuple[bool, int]:
    told = _read(file)
    return told.get("status") not in RED, told.get("stop", 0)


def _sources(told: dict[str, Any]) -> Iterator[str]:
    yield from (one["source"] for one in told.get("attachments", ()))
    for step in told.get("steps", ()):
        yield from _sources(step)


def _without_evidence(told: dict[str, Any], file: Path) -> dict[str, Any]:
    note = f"**The evidence is left out of this large report.** `{file.parent.name}/{file.name}` names its files."
    return _bare(told) | {"description": f"{note}\n\n{told.get('description', '')[:_KEPT]}"}


def _bare(told: dict[str, Any]) -> dict[str, Any]:
    bare = {key: value for key, value in told.items() if key not in ("attachments", "descriptionHtml", "statusDetails")}
    if message := told.get("statusDetails", {}).get("message"):
        bare["statusDetails"] = {"message": message[:_KEPT]}
    return bare | {"steps": [_bare(step) for step in told.get("steps", ())]}
