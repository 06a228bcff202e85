"""The README gets a new user running, and what it and the shop's README show is true."""

import re

import pytest

from docs_site.links import find_links
from support.tests.acceptance import first_report
from support.tests.manual.pages import DOCS, MANUAL_PAGES, README, ROOT, blocks_of, name_of
from support.tests.manual.reader import Reader


def test_the_commands_for_a_fresh_machine_are_in_the_first_forty_lines():
    first = [line.strip() for line in README.read_text().splitlines()[:40]]
    assert first.index("```gherkin") < first.index(first_report.first_run()) < first.index(".ci/test")


def test_the_readme_leads_to_the_manuals_home_page_which_lists_every_page():
    """In the repository, there is no navigation besides these links."""
    home = DOCS / "index.md"
    assert name_of(home) in {link.path for link in find_links(README.read_text(), name_of(README))}
    listed = {link.path for link in find_links(home.read_text(), name_of(home))}
    assert {name_of(page) for page in MANUAL_PAGES if page != home} - listed == set()


@pytest.mark.process
def test_the_first_scenario_also_fits_the_default_example(tmp_path):
    scenario = blocks_of(README)[0]
    scenario.markers["profile"] = "jewelry-shop"
    assert "Scenario:" in scenario.text
    Reader(tmp_path).check(scenario)


def test_the_failure_shown_is_worded_as_in_a_run():
    headline = re.search(r"^(.+): down for ", README.read_text(), re.MULTILINE)
    source = (ROOT / "support/holdfast/stores/common/failover.py").read_text()
    assert headline[1].replace("database", "{noun}").replace("new data", "{writes}") in source


def test_the_table_of_the_ledger_is_the_one_that_the_reference_system_makes():
    made = (ROOT / "support/holdfast_examples/jewelry_shop/app/shop/migrate.py").read_text()
    shown = (ROOT / "support/holdfast_examples/jewelry_shop/README.md").read_text()
    columns = [re.search(r"probe\.ledger \((.*?)\n\s*\);", text, re.DOTALL) for text in (made, shown)]
    assert all(columns)
    assert len({" ".join(found[1].split()) for found in columns if found}) == 1
