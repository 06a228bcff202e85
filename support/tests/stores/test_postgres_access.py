"""Denied access to PostgreSQL or Patroni is inconclusive, with a remedy. Disagreement about the primary fails."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from holdfast.base.errors import AccessDenied, Broken, Unknown
from holdfast.base.limits import Limits
from holdfast.scenario.injection.injector import injector
from holdfast.scenario.world import World
from holdfast.stores.common import health_checks
from holdfast.stores.postgres import writer
from support.tests.explained import raises_explained
from support.tests.stores.lab import PASSWORD, STORES_NAMESPACE, certificate, free_port, leadership_problems, wait_until
from support.tests.stores.postgres_lab import PostgresServers, patroni, running

pytestmark = pytest.mark.servers


def one_leads(world: World) -> None:
    health_checks.require_one_primary(world, world.installation.database)


def loses_nothing(world: World) -> None:
    world.eventually(world.installation.database.risks, health_checks.has_no_data_loss_risks(), 0.1, "Data can be lost")


@pytest.fixture(scope="module")
def roles(members: PostgresServers) -> Iterator[None]:
    members.execute(f"CREATE ROLE asleep PASSWORD '{PASSWORD}'")
    yield
    members.execute("DROP ROLE asleep")


def test_the_account_of_the_readme_is_enough(members: PostgresServers, tmp_path: Path) -> None:
    world = members.scenario(tmp_path)
    loses_nothing(world)
    assert not injector(world).has_injected


@pytest.mark.usefixtures("roles")
@pytest.mark.parametrize(
    ("account", "observation", "remedy"),
    [
        ({"secret": "passwords/wrong"}, "password authentication failed", "Secret passwords/wrong"),
        ({"database": "Gone"}, "does not exist", 'CREATE DATABASE "Gone" OWNER holdfast'),
        ({"user": "outcast"}, "pg_hba.conf rejects", "host postgres outcast"),
        ({"user": "asleep"}, "", "ALTER ROLE asleep LOGIN"),
        ({"user": "app"}, "", "GRANT pg_monitor TO app"),
    ],
)
def test_a_rejected_account_gets_a_remedy(
    members: PostgresServers, tmp_path: Path, account: dict[str, str], observation: str, remedy: str
) -> None:
    for step in (one_leads, loses_nothing, injector):
        with raises_explained(AccessDenied, headline='"orders"', observation=observation, remedy=remedy) as raised:
            step(members.scenario(tmp_path, account))
        assert raised.value.certain, "so that nobody waits for it"
        assert PASSWORD not in str(raised.value)


def test_no_writer_begins_with_a_wrong_password(members: PostgresServers, tmp_path: Path) -> None:
    with raises_explained(AccessDenied, observation="password authentication failed"):
        writer.write(members.scenario(tmp_path, {"secret": "passwords/wrong"}).installation)


@pytest.mark.parametrize("closed", [("port",), ("api",), ("port", "api")], ids=" and ".join)
def test_a_blocking_network_policy_gets_a_policy_as_remedy(
    members: PostgresServers, tmp_path: Path, closed: tuple[str, ...]
) -> None:
    world: Any = members.scenario(tmp_path)
    world.installation.cluster.deny_all()
    world.installation.observer.dropped = {getattr(members, which) for which in closed}
    with raises_explained(AccessDenied, observation="reached from.*holdfast", remedy="default-deny") as raised:
        one_leads(world)
    (policy,) = re.findall("echo '(.*)'", str(raised.value))
    (rule,) = json.loads(policy)["spec"]["ingress"]
    assert {port["port"] for port in rule["ports"]} == {members.port, members.api}


def test_a_closed_port_gets_a_remedy(members: PostgresServers, tmp_path: Path) -> None:
    with raises_explained(AccessDenied, observation="refuses.*every pod", remedy="Set `port`"):
        one_leads(members.scenario(tmp_path, port=free_port()))
    with raises_explained(AccessDenied, observation="refuses.*every pod", remedy="Set `patroni.port`"):
        one_leads(members.scenario(tmp_path, patroni={"port": free_port()}))


def test_patroni_s_api_is_queried_over_https_if_it_uses_tls(members: PostgresServers, tmp_path: Path) -> None:
    errors = list[str]()
    with patroni(certificate=certificate(tmp_path), errors=errors) as port:
        assert leadership_problems(members.scenario(tmp_path, patroni={"port": port}).installation.database) == []
    assert errors == [], "Patroni would log each, and a red result would blame that"
    with patroni(("db-0", "db-1"), certificate=certificate(tmp_path)) as port:
        database = members.scenario(tmp_path, patroni={"port": port}).installation.database
        assert leadership_problems(database) == ["db-1 reports db-1 as the primary"]


def test_an_api_that_requires_a_login_gets_a_remedy(members: PostgresServers, tmp_path: Path) -> None:
    with patroni(status=401) as port, raises_explained(AccessDenied, observation="returned 401"):
        one_leads(members.scenario(tmp_path, patroni={"port": port}))


@pytest.mark.parametrize(
    ("named", "expected"), [(("db-0", "db-1"), "db-1 reports db-1"), (("db-0",), "db-1 .*(?i:connect)")]
)
def test_a_patroni_that_disagrees_or_is_down_fails(
    members: PostgresServers, tmp_path: Path, named: tuple[str, ...], expected: str
) -> None:
    with patroni(named) as port, raises_explained(Broken, headline="single primary", observation=expected):
        one_leads(members.scenario(tmp_path, patroni={"port": port}))


def test_losing_access_after_all_members_responded_fails(members: PostgresServers, tmp_path: Path) -> None:
    world: Any = members.scenario(tmp_path)
    injector(world)
    world.installation.observer.dropped = {members.port}
    with raises_explained(Broken, observation="db-0 does not respond") as broken:
        one_leads(world)
    assert "db-1 does not respond" in broken.value.explanation.observations[-1]


def test_a_member_that_is_down_and_a_second_primary_fail(tmp_path: Path) -> None:
    with running() as own:
        world = own.scenario(tmp_path)
        own.stop(1)
        with raises_explained(Broken, observation="db-1 does not respond"):
            one_leads(world)
        own.start(1)
        wait_until(lambda: own.execute("SELECT 1", member=1), "the replica is back")
        worlds = [own.scenario(tmp_path), own.scenario(tmp_path, patroni={"port": free_port()})]
        own.execute("SELECT pg_promote()", member=1)
        for world in worlds:
            with raises_explained(Broken, observation="accept writes, but these do: db-0, db-1"):
                one_leads(world)


@pytest.mark.parametrize(("limits", "rate"), [({}, 10), ({"cpu": "1"}, 10), ({"cpu": "150m"}, 4)])
def test_a_database_with_little_cpu_gets_fewer_connections(members, tmp_path, limits, rate):
    system = members.scenario(tmp_path).installation
    system.cluster.objects["pods", STORES_NAMESPACE, "db-0"]["spec"]["containers"][0]["resources"] = {"limits": limits}
    traffic = writer.write(system)
    system.database.ledger_table.remove_ledger(traffic.ledger)
    assert (*traffic.run.journal.rates.values(), traffic.specification.dense_during_fault) == (rate, rate == 10)


@pytest.mark.parametrize("recovers", [True, False])
def test_an_overloaded_primary_is_inconclusive_and_a_hung_one_fails(members, tmp_path, recovers):
    world = members.scenario(tmp_path)
    observer, database = world.installation.observer, world.installation.database
    world.suite.limits = Limits(at_rest=0.3, steady=0)
    one_leads(world)
    observer.dropped = {members.port}
    world.traffic = SimpleNamespace(stop=observer.dropped.clear if recovers else bool)
    with pytest.raises(Unknown if recovers else Broken, match="most_per_second" if recovers else "single primary"):
        health_checks.require_one_primary_under_traffic(world, database)
