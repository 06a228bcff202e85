"""What CloudNativePG's Cluster object means in each version of the operator."""

from __future__ import annotations

from typing import Any

import pytest

from holdfast.stores.postgres.managers.cnpg.manager import settings_of
from holdfast.stores.postgres.settings import SYNCHRONOUS_MODE


def settings(spec: dict[str, Any], version: str = "") -> Any:
    pod = {"metadata": {"annotations": {"cnpg.io/operatorVersion": version}}, "spec": {"containers": []}}
    return settings_of({"metadata": {}, "spec": spec}, [pod])


@pytest.mark.parametrize(("version", "waits"), [("1.9.0", 0), ("1.29.2", 0), ("1.30.0", 17), ("", 17)])
def test_a_takeover_waits_for_a_lease_only_where_there_is_one(version: str, waits: int) -> None:
    failover = settings({}, version)
    assert failover["lease"] + failover["retry"] == waits


@pytest.mark.parametrize(
    ("spec", "synchronous"),
    [({}, False), ({"maxSyncReplicas": 1}, True), ({"postgresql": {"synchronous": {"number": 1}}}, True)],
)
def test_the_older_key_for_synchronous_replicas_is_recognised(spec: dict[str, Any], synchronous: bool) -> None:
    assert settings(spec)[SYNCHRONOUS_MODE] is synchronous
