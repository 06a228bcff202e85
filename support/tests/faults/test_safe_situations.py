"""Situations that look unsafe and are not: the guards let a fault through to its first change."""

from __future__ import annotations

import pytest

from support.tests.faults.test_unsafe_situations import (
    AWAY,
    READY,
    Case,
    Spoil,
    cordon,
    deleted,
    joined_by,
    let_through,
    pause,
    profile,
    safe,
)

HARMLESS: dict[str, Spoil] = {
    "a finished pod": joined_by({"phase": "Succeeded"}),
    "an evicted pod": joined_by({"phase": "Failed", **AWAY}),
    "a job that begins": joined_by({"phase": "Pending"}, "Job/migrate"),
    "a paused part that is not hit": pause,
    "somebody else's pod that crashes": joined_by(AWAY, "ReplicaSet/another"),
    "somebody else's pod that cannot go": joined_by(READY, "ReplicaSet/another", leaving=True),
    "a cordoned machine that carries none of those who are hit": lambda api: cordon(api, "three"),
}


@pytest.mark.parametrize("name", HARMLESS)
def test_pods_outside_the_profiles_workloads_do_not_block_a_fault(name: str) -> None:
    api = safe()
    HARMLESS[name](api)
    let_through(api, deleted(), profile(Case("", "", destructive=False)))


@pytest.mark.parametrize(
    "selector",
    [
        "application=spilo, cluster-name=jewelry-shop-db",
        "application == spilo",
        "application in (spilo, patroni),cluster-name",
        "application,component!=celery-beat",
    ],
)
def test_selectors_match_as_in_the_api_server(selector: str) -> None:
    described = profile(Case("", ""))
    entry = described.entry("database").model_copy(update={"selector": selector})
    let_through(safe(), deleted(), described.model_copy(update={"postgres": {"database": entry}}))
