"""`allow.data_loss` covers the stores and workloads that it names, and nothing else."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
import yaml

from holdfast.base.errors import Refusal
from holdfast.findings.finding import Rule, Stops
from holdfast.findings.printing import finding_report_lines
from holdfast.profiles import Profile, load_profile
from holdfast.profiles.subject import narrow_profile
from holdfast.scenario.guards.safety import require_free_space
from holdfast.scenario.world import Things
from holdfast.stores.common.health_checks import reject_data_loss_risk
from support.tests.scenario.test_pod_data import EMPTY_DIR, SQLITE, install, refusal

REASON = "The application refills it."
ORDERS = {"statefulset": "orders", "account": {"secret": "orders/password"}}
SHOP = {"postgres": {"orders": ORDERS, "database": ORDERS | {"statefulset": "reports"}}}
ASYNCHRONOUS = Rule("asynchronous", "Wait for a replica.", Stops.PRIMARY).found("replicas are asynchronous")


def loaded(folder: Path, data_loss: object, entries: dict[str, Any]) -> Profile:
    body = {"promises": [], "cluster": {"namespace": "shop"}, "allow": {"data_loss": data_loss}, **entries}
    (folder / "shop.yaml").write_text(yaml.safe_dump(body))
    return load_profile(str(folder / "shop.yaml"))


def refusals(profile: Profile, name: str) -> list[str]:
    """Return why a fault and test data are refused for a store at risk, as its general scenarios know it."""
    narrowed = narrow_profile(profile, name)
    system = SimpleNamespace(profile=narrowed)
    store: Any = SimpleNamespace(
        system=system, name="database", entry=narrowed.entry("database"), findings=lambda *_: [ASYNCHRONOUS]
    )
    suite = SimpleNamespace(profile=profile, limits=SimpleNamespace(at_rest=0), changes=0)
    world: Any = SimpleNamespace(suite=suite, installation=system, tags=None, things=Things())
    messages = []
    for guard in (lambda: reject_data_loss_risk(world, store), lambda: require_free_space(store)):
        try:
            guard()
        except Refusal as error:
            messages.append(str(error))
    return messages


@pytest.fixture(autouse=True)
def no_earlier_fault(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("holdfast.stores.common.health_checks.not_injected_clause", lambda _: "no fault was injected")


@pytest.mark.parametrize(("named", "other"), [("orders", "database"), ("database", "orders")])
def test_only_the_named_store_is_unguarded(tmp_path: Path, named: str, other: str) -> None:
    profile = loaded(tmp_path, {named: REASON}, SHOP)
    assert refusals(profile, named) == []
    fault, writes = refusals(profile, other)
    assert f"allow: {{data_loss: {{{other}: " in fault
    assert f"allow: {{data_loss: {{{other}: " in writes


def test_an_opt_in_for_a_cache_does_not_cover_a_database_file_in_a_pod() -> None:
    keys = {"redis": {"cache": {"statefulset": "cache"}}, "allow": {"data_loss": {"cache": REASON}}}
    assert "allow: {data_loss: {books: " in refusal(install(EMPTY_DIR, command=SQLITE), **keys)


def test_the_findings_say_which_store_is_still_guarded() -> None:
    lines = list(finding_report_lines({"cache": [ASYNCHRONOUS], "orders": [ASYNCHRONOUS]}, data_loss={"cache"}))
    assert [line.split()[0] for line in lines[:3]] == ["cache:", "orders:", "So"]


def test_an_unknown_name_is_rejected_with_the_known_ones(tmp_path: Path) -> None:
    with pytest.raises(Refusal, match="no store or workload is named order; the profile has database, orders"):
        loaded(tmp_path, {"order": REASON}, SHOP)


def test_a_bare_reason_covers_the_only_store(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert refusals(loaded(tmp_path, REASON, {"postgres": {"orders": ORDERS}}), "orders") == []
    assert capsys.readouterr().err == ""


@pytest.mark.parametrize("others", [SHOP, {"workloads": {"books": {"deployment": "books"}}}])
def test_a_bare_reason_covers_none_of_several_and_their_names_are_asked_for(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], others: dict[str, Any]
) -> None:
    for _ in range(2):
        profile = loaded(tmp_path, REASON, {"postgres": {"orders": ORDERS}} | others)
    assert len(refusals(profile, "orders")) == 2
    [question] = capsys.readouterr().err.splitlines()
    assert all(name in question for name in (*profile.stores, *profile.workloads, "{<name>: "))
