"""Every kind of finding has one code, a fix and a row in the manual; all readers tell of a rollout that is stuck."""

from __future__ import annotations

import re
from functools import partial
from importlib import import_module
from pathlib import Path

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import package_dir, shipped_dir
from holdfast.discovery.declared import declared_of
from holdfast.discovery.discover import discover
from holdfast.discovery.namespace import read_stores
from holdfast.findings.finding import Rule, Stops
from holdfast.scenario.injection import injector as fault_injection
from holdfast.scenario.injection.injector import injector
from support.tests.controls.control import fake
from support.tests.discovery.arrangements import NS, under_cnpg, under_patroni
from support.tests.discovery.controllers import installed, manifests
from support.tests.discovery.trial import Trial
from support.tests.stores.test_one_database import world  # noqa: F401

WORDS = {"": Stops.NOTHING, **{one.name.lower(): one for one in Stops}}


# Stores whose findings are in their section of stores.md -> its heading.
APART = {"mysql": "MySQL and MariaDB", "mongodb": "MongoDB", "rabbitmq": "RabbitMQ", "kafka": "Kafka"}


def rules_in(*files: Path) -> list[Rule]:
    modules = (import_module(".".join(one.relative_to(package_dir().parent).with_suffix("").parts)) for one in files)
    return [one for module in modules for one in vars(module).values() if isinstance(one, Rule)]


def rules() -> list[Rule]:
    of_stores = [one for one in package_dir().glob("stores/*/rules.py") if one.parent.name not in APART]
    return rules_in(
        package_dir() / "findings/rules.py", package_dir() / "scenario/guards/pod_data/evidence.py", *of_stores
    )


@pytest.mark.parametrize("key", APART)
def test_a_stores_section_lists_each_of_its_codes(key: str) -> None:
    page = (shipped_dir() / "support/docs/stores.md").read_text(encoding="utf-8")
    section = page.partition(f"\n## {APART[key]}\n")[2].partition("\n## ")[0]
    cells = "".join(re.findall(r"(?m)^\| (`[^|]*)\|", section))
    listed = {f"{key}-{code.removeprefix(f'{key}-')}" for code in re.findall(r"`([a-z0-9-]+)`", cells)}
    files = [one for one in package_dir().glob(f"stores/{key}/*.py") if "Rule(" in one.read_text(encoding="utf-8")]
    own = {*rules_in(*files)} - {*rules()}
    assert sorted(listed) == sorted(one.code for one in own)
    assert all(one.fix.endswith(".") for one in own)


def test_the_manual_lists_each_code_once_with_what_it_stops() -> None:
    page = (shipped_dir() / "support/docs/results.md").read_text(encoding="utf-8").partition("## Codes")[2]
    listed = [(code, WORDS[stops]) for code, stops in re.findall(r"(?m)^\| `([a-z-]+)` \|.*\| *(\w*) *\|$", page)]
    assert sorted(listed, key=str) == sorted(((one.code, one.stops) for one in rules()), key=str)
    assert len({code for code, _ in listed}) == len(listed)
    assert all(one.fix.endswith(".") for one in rules())


def test_discover_and_profile_check_tell_the_same_findings(tmp_path: Path) -> None:
    trial = Trial(manifests("redis-spotahome"), tmp_path)
    for body in (one for (kind, *_), one in trial.api.objects.items() if kind.endswith("/statefulsets")):
        body["status"]["updateRevision"] = "new"
    discovered = {one.rule.code for found in trial.seen.found for one in found.findings}
    checked = {one.rule.code for findings in trial.checked.findings.values() for one in findings}
    assert discovered >= {"redis-no-aof", "redis-writes-without-replica"}
    assert checked == discovered | {"outdated-pods"}
    assert "So no fault hits it." in "\n".join(trial.checked.lines())


def test_pods_of_an_older_revision_are_refused_and_not_blamed_on_a_fault(world) -> None:  # noqa: F811
    cluster = world.installation.cluster
    for body in (one for (kind, *_), one in cluster.objects.items() if kind == "statefulsets"):
        body["status"]["updateRevision"] = "new"
    with pytest.raises(Refusal, match=r"(?s)nothing was broken.* of an older revision.*\[outdated-pods\]") as refused:
        injector(world)
    assert (refused.value.exit_code, cluster.mutations) == (ExitCode.UNSAFE_TARGET, [])
    assert " of 3 replicas" not in str(refused.value)


@pytest.mark.parametrize("api", [partial(under_patroni, ttl=120), partial(under_cnpg, failoverDelay=120)])
def test_a_scenario_reads_what_discover_reads_of_a_failover_manager(api) -> None:
    cluster = api().cluster()
    seen = discover(cluster, NS, "test")
    (found,) = (one for one in seen.found if one.section == "postgres")
    around, store = read_stores(cluster, NS), fake(name=found.covers[0].name)
    assert "slow-failover" in [one.rule.code for one in found.findings]
    assert declared_of(around, "postgres", store) == found.findings


def test_a_namespace_is_discovered_once_and_the_profile_knows_a_failover_better(monkeypatch) -> None:
    around = read_stores(installed(manifests("redis-master-and-replicas")).cluster(), NS)
    (name, *_) = sorted(one["metadata"]["name"] for one in around.all("statefulsets"))

    def codes(failover: str) -> list[str]:
        return [one.rule.code for one in declared_of(around, "redis", fake(name=name, failover=failover))]

    assert "no-failover" in codes("")
    monkeypatch.setattr("holdfast.discovery.declared.workloads", None)
    assert "no-failover" not in codes("an operator")


def test_pods_that_an_autoscaler_has_just_added_are_waited_for(world, monkeypatch) -> None:  # noqa: F811
    system, waits = world.installation, []
    monkeypatch.setattr(type(world), "eventually", lambda *words: waits.append(words[3]))
    for autoscaler in (None, "an HPA"):
        system.profile = fake(entries={"web": fake(autoscaler=autoscaler)})
        fault_injection._demand_complete(world)
    assert waits == [world.suite.limits.at_rest, fault_injection.FULL_STRENGTH_S]
