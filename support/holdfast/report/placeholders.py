"""Writes the summary, the exports and the page of a run that has no results, or none yet."""

from __future__ import annotations

from pathlib import Path

from holdfast.base.files import write_atomically
from holdfast.report.exports.document import document_without_results
from holdfast.report.exports.files import write_exports
from holdfast.report.summary import escape_markdown
lazy from holdfast.report import first_page


def write(folder: Path, reason: str, *, finished: bool, html: bool, headline: str = "") -> None:
    """Write files that give the reason in place of results. Without `html`, leave out the page."""
    write_exports(folder, document_without_results(reason, finished=finished))
    opening = f"**{headline}.** " if headline else ""
    write_atomically(folder / "summary.md", f"{opening}{escape_markdown(reason)}\n")
    if html:
        write_atomically(folder / "index.html", first_page.render_without_results(reason, headline))
