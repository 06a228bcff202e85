"""For a Galera from a published chart, `profile check` predicts what a run would do."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any
from unittest import mock

import pytest

from holdfast.base.errors import Skipped
from holdfast.base.feature_files import features_of
from holdfast.base.waiting import Deadline
from holdfast.clusters.existing import ExistingProvider
from holdfast.commands.profile_check.check import check
from holdfast.commands.profile_check.fault_plan.listing import add_fault_list
from holdfast.faults import scripts
from holdfast.profiles import Profile
from holdfast.report.scenario_ids import bare_name_of
from holdfast.runner.reading import selection
from holdfast.stores.mongodb.store import MongoDB
from holdfast.stores.mysql import rules
from holdfast.stores.mysql.topologies import Galera
from support.tests.discovery.arrangements import NS, QUICK, redis_with_sentinels
from support.tests.discovery.test_fault_list import answer, row
from support.tests.discovery.test_mongodb import _bitnami
from support.tests.discovery.test_mysql import FLUSH, NOT_FLUSHED, _galera
from support.tests.discovery.trial import DiscoveryRun

ALL_KILLED, CRASH = "every database server is killed without warning", "one database server crashes"
OUTAGE = "Nothing is missing after every database server was killed at the same moment"
ONE_OF_SEVERAL = "Data can be saved again soon after one server of a multi-primary database"


@pytest.fixture
def trial(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> DiscoveryRun:
    answer(monkeypatch, scripts.PROCESS_1)
    documents = _galera(f"source galera-entrypoint.sh\n{FLUSH}=0\n", "mariadb:12", "mariadb-0.16.11")
    documents[0]["spec"]["template"]["spec"]["containers"][0].pop("readinessProbe", None)
    return DiscoveryRun(documents, tmp_path)


def told(trial: DiscoveryRun, allow: dict[str, str] | None = None, **keys: Any) -> list[str]:
    entry = {**trial.discovery.components[0].entry, **keys}
    body = {"promises": ["database"], "cluster": {"namespace": NS}, "mysql": {"db": entry}, "allow": allow or {}}
    platform = ExistingProvider([], "")
    checked = check(trial.api.cluster(), platform, "mine.yaml", Profile.model_validate(body))
    return [line.strip() for line in add_fault_list(checked, platform, "no observer").lines()]


def test_an_outage_that_a_run_would_skip_is_listed_as_skipped(trial: DiscoveryRun) -> None:
    lines = told(trial)
    (place,) = [
        at
        for at, line in enumerate(lines)
        if line.endswith("`recovered_by` in the store's entry of the profile: DB-104")
    ]
    assert (lines[place].split(",")[0], lines[place + 1]) == ("1 would be skipped", f'"{OUTAGE}"')
    assert row(lines, ALL_KILLED)[1] == "skipped: it might not start again"
    recovered = told(trial, recovered_by="an operator")
    assert "SIGKILL" in row(recovered, ALL_KILLED)[1]
    assert ("4 scenarios would run:" in lines, "5 scenarios would run:" in recovered) == (True, True)


def test_blocked_faults_are_marked_and_no_primary_is_mentioned(trial: DiscoveryRun) -> None:
    lines = told(trial)
    assert lines[lines.index(f"DB-111: {CRASH}") + 2] == f"not injected, because of [{NOT_FLUSHED}]"
    assert "2 of them would not inject their fault until you fix the findings above." in lines
    assert "Without those findings, a full run would temporarily stop:" in lines
    assert "primary" not in "\n".join(lines).replace("multi-primary", "") + trial.output
    allowed = told(trial, {"data_loss": {trial.discovery.components[0].name: "test data"}})
    assert "A full run would temporarily stop:" in allowed
    assert not any("not injected" in line or "not inject their fault" in line for line in allowed)


def test_scenarios_for_other_topologies_take_one_line_and_a_skipped_one_is_named(trial: DiscoveryRun) -> None:
    lines = told(trial)
    skips = [line.rpartition(": ")[2] for line in lines if "would be skipped" in line]
    assert sorted(skips) == ["DB-104", "DB-108", "DB-109", "DB-111"]
    assert sum(bool(re.match(r"\d+ do not apply, because", line)) for line in lines) == 1
    assert f'"{ONE_OF_SEVERAL} hangs"' in lines


@pytest.mark.parametrize("may", [True, False, None], ids=["may", "may not", "not asked"])
def test_a_switchover_that_the_account_may_not_ask_for_is_skipped(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, may: bool | None
) -> None:
    answer(monkeypatch, 0)
    if may is not None:
        monkeypatch.setattr(MongoDB, "demand_switchable", mock.Mock(side_effect=None if may else Skipped("no right")))
    checked = add_fault_list(DiscoveryRun(_bitnami("db", 3), tmp_path).checked, ExistingProvider([], ""), "no observer")
    assert any("DB-106" in tags for _, tags in checked.runnable) is (may is not False)
    assert ("1 would be skipped, because no right: DB-106" in checked.lines()) is (may is False)


def test_fixes_mention_only_known_chart_values(trial: DiscoveryRun) -> None:
    changes = {finding.rule.code: finding.changes[0].text for finding in trial.discovery.components[0].findings}
    assert "helm show values" in changes["no-readiness-probe"]
    assert "helm show values" not in changes[NOT_FLUSHED]


@pytest.mark.parametrize(("live", "number"), [("none", 1), ("lasting", 1), ("passing", 2)])
def test_manifest_findings_do_not_repeat_live_findings(trial: DiscoveryRun, live: str, number: int) -> None:
    said = [] if live == "none" else [rules.NOT_FLUSHED.found("db-0 has it", passing=live == "passing")]
    store = object.__new__(
        type("Asked", (Galera,), {"promises_at_risk": {}, "manifest_findings": trial.discovery.components[0].findings})
    )
    vars(store).update(risks=lambda _: said, with_fixes=list)
    found = store.findings(Deadline(1), rules.NOT_FLUSHED.stops)
    assert (len(found), found[: len(said)]) == (number, said)


def chosen(*names: str) -> set[str]:
    config = selection.parse_behave_config(selection.prepare_behave_arguments([f"--name={name}" for name in names]))
    scenarios = (
        scenario for file, feature in features_of() if "database" in file.parts for scenario in feature.walk_scenarios()
    )
    return {bare_name_of(scenario) for scenario in scenarios if scenario.should_run_with_name_select(config)}


def test_a_line_of_the_fault_list_selects_that_fault() -> None:
    assert chosen(f"DB-111: {CRASH}") == {f"{ONE_OF_SEVERAL} crashes"}
    assert chosen(f"{CRASH}|every database server is killed") == {f"{ONE_OF_SEVERAL} crashes", OUTAGE}
    alone = "The database is back soon, with all its data, after it crashes"
    assert chosen("DB-110: the primary database crashes") == {alone}


def test_a_name_that_matches_a_scenario_does_not_also_match_fault_steps() -> None:
    leading = "Data can be saved again soon after the primary database crashes"
    assert (
        chosen("the primary database crashes")
        == chosen("the primary database crashes", "one database crashes")
        == {leading}
    )


@pytest.mark.parametrize("opt_in", [{}, {"recovered_by": "an operator"}], ids=["skipped", "allowed"])
def test_a_skipped_outage_spares_the_sentinels_too(opt_in: dict[str, str], monkeypatch: pytest.MonkeyPatch) -> None:
    answer(monkeypatch, scripts.PROCESS_1)
    api = redis_with_sentinels(more=QUICK)
    api.put("namespaces", NS)
    api.get("pods", "sessions-0", NS)["metadata"]["finalizers"] = ["example.org/member"]
    sentinel = {"deployment": "sessions-sentinel", "replicas": 3}
    entry = {"statefulset": "sessions", "replicas": 3, "sentinel": sentinel, **opt_in}
    profile = Profile.model_validate({"promises": ["redis"], "cluster": {"namespace": NS}, "redis": {"store": entry}})
    platform = ExistingProvider([], "")
    checked = add_fault_list(check(api.cluster(), platform, "mine.yaml", profile), platform, "no observer")
    (line,) = [line for line in checked.faults if "all pods of sessions-sentinel" in line]
    assert ("SIGKILL" in line) is bool(opt_in)
    assert ("store sentinel: pods of sessions-sentinel" in checked.disruption_lines) is bool(opt_in), "\n".join(
        checked.lines()
    )
    assert "store: pods of sessions" in checked.disruption_lines
