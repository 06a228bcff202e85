"""The troubleshooting page explains every exit code, and its tables quote messages that holdfast prints."""

import re

from holdfast.base.errors import ExitCode
from support.tests.manual.pages import DOCS, ROOT, prose_of

PAGE = DOCS / "troubleshooting.md"


def test_every_exit_code_has_a_row() -> None:
    documented = re.findall(r"^\| (\d+) \|", prose_of(PAGE), re.MULTILINE)
    assert [int(code) for code in documented] == sorted(ExitCode)


def quoted_messages() -> list[str]:
    """Return the parts of messages in the first column of the page's tables."""
    messages = []
    for first_cell in re.findall(r"^\| (`[^|]+) \|", prose_of(PAGE), re.MULTILINE):
        messages.extend(re.findall(r"`([^`]+)`", first_cell))
    return messages


def source_code() -> str:
    """Return the text of all Python files of holdfast and its lab."""
    texts = []
    for package in ("holdfast", "holdfast_lab"):
        for file in (ROOT / "support" / package).rglob("*.py"):
            texts.append(file.read_text(encoding="utf-8"))
    return "\n".join(texts)


def test_the_messages_in_the_tables_are_in_the_source() -> None:
    source, messages = source_code(), quoted_messages()
    assert messages
    assert [message for message in messages if message not in source] == []
