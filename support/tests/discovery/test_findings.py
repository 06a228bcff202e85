"""Every kind of finding has one code, a fix and a row in the manual; all readers tell of a rollout that is stuck."""

from __future__ import annotations

import re
from importlib import import_module
from pathlib import Path

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.paths import package_dir, shipped_dir
from holdfast.findings.finding import Rule, Stops
from holdfast.scenario.fault_injection import injector
from support.tests.components.test_one_database import world  # noqa: F401
from support.tests.discovery.controllers import manifests
from support.tests.discovery.trial import Trial

WORDS = {"": Stops.NOTHING, **{one.name.lower(): one for one in Stops}}


def rules() -> list[Rule]:
    files = [package_dir() / "findings/rules.py", *package_dir().glob("stores/*/rules.py")]
    modules = (import_module(".".join(one.relative_to(package_dir().parent).with_suffix("").parts)) for one in files)
    return [one for module in modules for one in vars(module).values() if isinstance(one, Rule)]


def test_the_manual_lists_each_code_once_with_what_it_stops() -> None:
    page = (shipped_dir() / "support/docs/findings.md").read_text(encoding="utf-8").partition("## Codes")[2]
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
    with pytest.raises(Refusal, match=r"nothing was broken.* of an older revision.*\[outdated-pods\]") as refused:
        injector(world)
    assert (refused.value.exit_code, cluster.mutations) == (ExitCode.UNSAFE_TARGET, [])
    assert " of 3 replicas" not in str(refused.value)
