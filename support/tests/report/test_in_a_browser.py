"""What a reviewer does with a generated report: copy a command, use the keyboard, and read it on a phone."""

from __future__ import annotations

import json
from collections.abc import Iterator
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from unittest.mock import patch

import pytest

from holdfast.facts.redaction import REDACTOR
from holdfast.report import first_page, report
from holdfast.report.earlier_runs import read_earlier_runs
from holdfast.report.model import read_run
from holdfast.runner import conclusion
from support.tests.marks import marks_tests
from support.tests.report.test_formatter import behave
from support.tests.screenshot import Page, new_page

PHONE = {"width": 390, "height": 800, "mobile": True}
COMMAND = "holdfast test --context staging --tags '@JS-505 or @JS-506'"
SCROLLED = "document.querySelector('#first').scrollTop"


def history_line(hour: int, *statuses: str) -> str:
    start = datetime(2026, 5, 3, hour, tzinfo=UTC).timestamp() * 1000
    results = {str(number): {"status": status, "start": start} for number, status in enumerate(statuses)}
    return json.dumps({"name": "holdfast: <shop>", "testResults": results})


@pytest.fixture(scope="module")
@marks_tests("servers")
def page_file(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = behave(tmp_path_factory.mktemp("browser"), "--tags", "not @not_chosen").folder
    results, earlier = folder / "results", folder / "earlier.jsonl"
    earlier.write_text("\n".join([history_line(9, "passed", "passed"), "{", history_line(14, "passed", "failed")]))
    run = replace(read_run(results, conclusion.read_run_verdict(results)), command=COMMAND)
    first = first_page.render(run, earlier_runs=read_earlier_runs(earlier, run.started))
    with patch.multiple(REDACTOR, _forms=frozenset(), _normalised_forms=frozenset()):  # other tests register words
        (folder / "catalogue.html").write_text(conclusion.catalogue_page(run.verdict, "run"))
    history = folder / "history.jsonl"
    return report.build(results, folder / "index.html", run_name="mixture", history=history, first_page=first)


@pytest.fixture(scope="module")
def browser(page_file: Path) -> Iterator[Page]:
    with new_page() as page:
        yield page


@pytest.fixture
def page(browser: Page, page_file: Path) -> Page:
    browser.visit("about:blank")
    browser.open(page_file, height=800)
    return browser


def show_command(page: Page) -> str:
    """Unfold what can be copied, and return the text of the first block, which gets the id "command"."""
    page.evaluate("document.querySelectorAll('#first details').forEach(fold => fold.open = true)")
    block = "document.querySelector('#first pre')"
    return page.evaluate(f"Object.assign({block}, {{id: 'command'}}).textContent")


def test_a_click_and_ctrl_c_copy_a_command(page: Page) -> None:
    command = show_command(page)
    page.click_with_mouse("#command")
    page.press("c", control=True)
    assert page.paste().strip() == command == COMMAND


def test_the_button_copies_several_lines_as_they_stand(page: Page) -> None:
    show_command(page)
    lines = "kubectl apply -f - <<'END'\nspec:\n  copies: 1\nEND"
    page.evaluate(f"document.querySelector('#command').textContent = {json.dumps(lines)}")
    page.click_with_mouse("#command + button")
    assert "Copied" in page.text()
    assert page.paste() == lines


@pytest.mark.parametrize("key", [" ", "ArrowDown"])
def test_keys_scroll_the_first_page(page: Page, key: str) -> None:
    assert page.evaluate(SCROLLED) == 0
    page.press(key)
    page.wait_for(f"{SCROLLED} > 0")


@pytest.mark.parametrize("letter", ["f", "p"])
def test_the_browser_keeps_its_shortcuts(page: Page, letter: str) -> None:
    keys = f"{{key: '{letter}', code: 'Key{letter.upper()}', ctrlKey: true, bubbles: true, cancelable: true}}"
    assert page.evaluate(f"document.activeElement.dispatchEvent(new KeyboardEvent('keydown', {keys}))") is True


def test_tab_and_enter_follow_a_link_and_keys_work_after_the_return(page: Page) -> None:
    page.press("Tab")
    assert page.evaluate("document.activeElement.textContent") == "All results and evidence"
    page.press("Enter")
    page.wait_for("!document.documentElement.classList.contains('first')")
    page.click_with_mouse("#to-first")
    page.press(" ")
    page.wait_for(f"{SCROLLED} > 0")


def test_a_phone_gets_the_narrow_layout(browser: Page, page_file: Path) -> None:
    browser.visit("about:blank")
    browser.open(page_file, **PHONE)
    assert browser.evaluate("[innerWidth, visualViewport.scale]") == [390, 1]
    assert browser.evaluate("getComputedStyle(document.querySelector('.card')).display") == "block"
    browser.visit(page_file.with_name("catalogue.html").as_uri(), **PHONE)
    assert browser.evaluate("[document.documentElement.scrollWidth, visualViewport.scale]") == [390, 1]


def test_the_first_screen_names_what_was_not_checked(page: Page) -> None:
    assert page.evaluate("document.querySelector('.unchecked').getBoundingClientRect().bottom") < 800
    assert "Not checked: " in page.evaluate("document.querySelector('.unchecked').innerText")


def test_earlier_runs_of_one_day_are_told_apart(page: Page) -> None:
    page.click_with_mouse("#first nav button")
    assert 0 <= round(page.evaluate("document.querySelector('#earlier-runs').getBoundingClientRect().top")) < 800
    shown = " ".join(page.evaluate("document.querySelector('.runs tbody').innerText").split())
    assert shown == "3 May 2026, 14:00 UTC <shop> ✓ 1 passed ✕ 1 failed 3 May 2026, 09:00 UTC <shop> ✓ 2 passed"


def test_the_catalogue_has_only_this_system_a_search_and_a_way_back(page: Page) -> None:
    page.click_with_mouse("#first nav a:last-child")
    page.wait_for("!!document.querySelector('input[type=search]') && document.readyState === 'complete'")
    assert ("JS-505" in page.text(), "HD-123" in page.text(), "[redacted]" in page.text()) == (True, False, False)
    page.click_with_mouse("input")
    page.type("js-505")
    assert page.evaluate("[...document.querySelectorAll('tr[id]:not([hidden])')].map(row => row.id)") == ["JS-505"]
    page.click_with_mouse("a[href='index.html']")
    page.wait_for("!!document.querySelector('#first h1')")
