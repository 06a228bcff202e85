"""The shop's promises with nothing that the published shop lacks: the example's own doors are really shut."""

from __future__ import annotations

import json
import secrets
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from holdfast.base.paths import shipped_dir
from holdfast.base.progress import ProgressReporter
from holdfast.facts import folders
from holdfast.report.verdict import read_results
from holdfast_examples.jewelry_shop.binding.shops import generate_users, new_shop_body
from holdfast_lab import commands, delivery, kubectl, systems
from holdfast_lab.sabotage import Saboteur, catalogue
from support.tests.acceptance.conftest import BEHAVE, CommandOutcome, Run, ask_database

pytestmark = pytest.mark.acceptance
SHOP = systems.ExampleSystem("jewelry-shop")
SHUT = catalogue(SHOP)["JS-H-15"]
PUBLISHED = shipped_dir() / SHUT.profile


def in_the_shop(*words: str, stdin: str | None = None) -> str:
    return kubectl.run(commands.local_platform(), ["--namespace", SHOP.namespace, *words], stdin=stdin)


@pytest.fixture(scope="module", autouse=True)
def _doors_shut() -> Iterator[None]:
    delivery.deploy(SHOP, commands.local_platform(), ProgressReporter())
    saboteur = Saboteur(SHOP, commands.local_platform(), ProgressReporter())
    saboteur.apply(SHUT)
    yield
    saboteur.remove(SHUT)


def passing(run: Run, profile: Path, tags: str) -> tuple[CommandOutcome, set[str]]:
    """A run, and the promises of which a scenario has passed. Not `holdfast test`, which would open the doors again."""
    folder = folders.new_run_dir("published")
    ran = run(BEHAVE, "--tags", tags, env={"HOLDFAST_PROFILE": str(profile), folders.RUN_DIR_VARIABLE: str(folder)})
    assert in_the_shop("exec", "deployment/django", "--", "printenv", "SHOP_SWITCH").strip() == "as_published"
    results = read_results(folder / "results")
    return ran, {promise for result in results if result.status == "passed" for promise in result.promises}


def test_the_examples_extra_api_and_grants_are_disabled(run: Run) -> None:
    ran, _ = passing(run, SHOP.folder / "profile.yaml", "@JS-205")
    assert ran.code == 1
    assert "/api/platform/shops/ returned 404" in ran.text
    rights = "has_table_privilege('jewelry_tester', name, 'SELECT')"
    tables = "'{stock_adjustments,jobs,job_lines,receipts,gold_prices,probe.ledger,sales}'::text[]"
    assert ask_database(run, f"SELECT string_agg(name, ',') FROM unnest({tables}) name WHERE {rights}") == "sales"


def test_shops_made_by_a_command_sell_also_while_the_database_fails_over(run: Run) -> None:
    kept = {"JS-202", "JS-204", "JS-206", "JS-301", "JS-352", "JS-354", "JS-507"}
    ran, passed = passing(run, PUBLISHED, " or ".join(f"@{promise}" for promise in (*kept, "JS-304")))
    assert ran.code == 0, ran.problem
    assert kept <= passed
    assert "JS-304" not in passed
    assert "(profile key own.platform_api)" in ran.text


def test_existing_shops_serve_one_scenario_after_the_other(run: Run, tmp_path: Path) -> None:
    profile, passwords, shops = yaml.safe_load(PUBLISHED.read_text()), {}, []
    command = profile["own"].pop("open_shop")
    for slug in (f"e2e-existing-{secrets.token_hex(3)}" for _ in range(2)):
        people = dict(zip(("owner", "salesperson"), generate_users(slug), strict=True))
        line = json.dumps(new_shop_body("Kept for tests", slug, *people.values()))
        in_the_shop("exec", "-i", "deployment/django", "--", *command, stdin=f"{line}\n")
        passwords |= {person.username: person.password for person in people.values()}
        shops.append(
            {who: {"user": person.username, "secret": f"tests/{person.username}"} for who, person in people.items()}
        )
    profile["own"]["shops"] = shops
    (file := tmp_path / "existing.yaml").write_text(yaml.safe_dump(profile))
    secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "tests"}, "stringData": passwords}
    in_the_shop("apply", "-f", "-", stdin=json.dumps(secret))
    kept = {"JS-203", "JS-204", "JS-206", "JS-301", "JS-302", "JS-352", "JS-353", "JS-354", "JS-507"}
    try:
        ran, passed = passing(run, file, " or ".join(f"@{promise}" for promise in (*kept, "JS-207")))
    finally:
        in_the_shop("delete", "secret", "tests")
    assert ran.code == 0, ran.problem
    assert kept <= passed
    assert "needs a new shop" in ran.text
