"""A failover manager that is known to leave two primaries needs an opt-in, in a run and in `profile check` alike."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from holdfast.base.errors import Refusal
from holdfast.clusters.existing import ExistingProvider
from holdfast.commands.profile_check.check import check
from holdfast.commands.profile_check.fault_plan.listing import add_fault_list
from holdfast.stores.common.base_store import BaseStore, find_any_store
from holdfast.stores.common.health_checks import reject_data_loss_risk, require_safe_settings
from support.tests.discovery.parts import container, service, workload
from support.tests.discovery.test_host_lists import auto_failover
from support.tests.discovery.test_outage_recovery import Deployed
from support.tests.discovery.trial import DiscoveryRun


@pytest.fixture(autouse=True)
def servers_with_safe_settings(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(BaseStore, "_live_findings", lambda *_: [])


def redis(owner: str) -> list[Any]:
    server = container("redis", "redis:7", [6379]) | {"args": ["redis-server", "--appendonly", "yes"]}
    return [*workload("db", 3, server, keeper=owner), service("db", "db", 6379)]


def deployed(documents: list[Any], folder: Path, changes: dict[str, Any], **keys: Any) -> Deployed:
    """Return the store with the entry that `init` drafts, apart from `changes`."""
    trial = DiscoveryRun(documents, folder)
    [store] = (component for component in trial.discovery.components if component.section)
    entry = {key: value for key, value in (dict(store.entry) | changes).items() if value}
    return Deployed(trial.api, store.section, entry, promises=[store.section], **keys)


def refusal(store: Deployed) -> str:
    try:
        reject_data_loss_risk(store.world, find_any_store(store.system, store.system.profile.stores["db"].noun))
    except Refusal as error:
        return str(error)
    return ""


def is_blocked_in_check(store: Deployed) -> bool:
    platform = ExistingProvider([], "")
    checked = check(store.api.cluster(), platform, "db.yaml", store.system.profile)
    lines = add_fault_list(checked, platform, "no observer").lines()
    return any("not injected" in line and "second-primary" in line for line in lines)


@pytest.mark.parametrize(
    ("documents", "changes"),
    [
        (auto_failover(), {}),
        (auto_failover(), {"failover_by": "its monitor"}),
        (redis("RedisReplication/db"), {"failover_by": "an operator"}),
    ],
    ids=["pg_auto_failover", "under another name", "OT-CONTAINER-KIT"],
)
def test_its_primary_is_hit_only_if_the_store_may_lose_data(
    tmp_path: Path, documents: list[Any], changes: dict[str, Any]
) -> None:
    store = deployed(documents, tmp_path, changes)
    assert "as a second one" in refusal(store)
    assert is_blocked_in_check(store)
    allowed = deployed(documents, tmp_path, changes, allow={"data_loss": {"db": "It holds only test data."}})
    assert refusal(allowed) == ""
    assert not is_blocked_in_check(allowed)


def test_another_operator_needs_no_opt_in(tmp_path: Path) -> None:
    assert refusal(deployed(redis("Dragonfly/db"), tmp_path, {"failover_by": "an operator"})) == ""


def test_the_smoke_test_mentions_the_manager_but_does_not_fail(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    notes: list[str] = []
    monkeypatch.setattr("holdfast.stores.common.health_checks.attach_caveat", notes.append)
    store = deployed(auto_failover(), tmp_path, {})
    require_safe_settings(store.world, find_any_store(store.system, "database"))
    assert any("[second-primary]" in note for note in notes)
