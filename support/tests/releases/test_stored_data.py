"""Profiles, results, history and fault records of earlier releases open whole."""

from __future__ import annotations

import dataclasses
import json
import os
import re
import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest.mock import MagicMock

import pytest
import yaml

from holdfast import cli
from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.feature_files import read
from holdfast.faults import intents
from holdfast.faults.janitor_agent.reverting import Reverter
from holdfast.profiles import load_profile
from holdfast.report.changes import compare_and_store
from holdfast.report.verdict import read_results
from holdfast.runner import rerun
from holdfast.runner.conclusion import finalize_run
from holdfast.runner.reading import selection
from support.tests.fakes.small_api import small_api
from support.tests.releases.frozen import CHECKOUT, installed, known, unpack

FORMAT_1 = "support/profiles/jewelry-shop.yaml"
RUN = "reports/runs/20260101T000000Z-old"


def differences(old: Any, new: Any, place: str = "") -> Iterator[str]:
    """Where `new` says something else than `old`; it may say more."""
    if isinstance(old, dict) and isinstance(new, dict):
        for key in old:
            yield from differences(old[key], new.get(key), f"{place}.{key}")
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for index, pair in enumerate(zip(old, new, strict=True)):
            yield from differences(*pair, f"{place}[{index}]")
    elif new != ("cache sentinel" if old == "cache watcher" else old):  # the entry was renamed
        yield f"{place}: {old} -> {new}"


def edited(first: Path, **sections: Any) -> str:
    body = yaml.safe_load((first / FORMAT_1).read_text())
    body |= {key: body[key] | value if isinstance(value, dict) else value for key, value in sections.items()}
    (first / "own.yaml").write_text(yaml.safe_dump(body))
    return "own.yaml"


def test_profiles_mean_the_same_and_are_found_by_their_old_paths(old: Path) -> None:
    for path, meaning in known(old)["profiles"].items():
        profile = load_profile(str(old / path))
        if "allow" in meaning:  # a bare reason covers the only store or workload, and none of several
            reason, names = meaning["allow"].pop("data_loss"), [*profile.stores, *profile.workloads]
            assert profile.allow.data_loss == ({names[0]: reason} if reason and len(names) == 1 else {}), path
        if meaning.get("observer", {}).get("image") == "holdfast/observer:1":  # that name leads to a public registry
            meaning["observer"]["image"] = "localhost/holdfast/observer:1"
        assert list(differences(meaning, profile.model_dump(mode="json"))) == [], path
        assert (
            load_profile(path if old.name == "15a9604" else str(CHECKOUT / path)).cluster.namespace
            == meaning["cluster"]["namespace"]
        )


def test_the_profile_of_format_1_means_what_its_successor_did(first: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """But for selectors and containers, which it had to spell out, and a consent that it never gave."""
    old = unpack("15a9604", first / "15a9604")
    converted = load_profile(FORMAT_1).model_dump(mode="json")
    changed = {change.partition(":")[0] for change in differences(known(old)["profiles"][FORMAT_1], converted)}
    assert {change for change in changed if not change.endswith((".selector", ".container"))} == {".allow.data_loss"}
    load_profile(FORMAT_1)
    told = capsys.readouterr().err
    assert told.count("`holdfast upgrade ") == 1
    assert "leader_record.name" in told
    assert "allow: {data_loss" in told


def test_what_format_1_forbade_stays_forbidden_and_nothing_is_dropped_silently(
    first: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    name = edited(
        first,
        system="our-shop",
        capabilities={"destructive": False, "fences": "no", "jobs": False},
        kube={"fingerprint": "abc"},
        entrance={"scheme": "https", "ingress_namespace": "edge"},
        limits={"outage": {"value": 60, "reason": "slow disks"}},
        expected={"JS-503": {"verdict": "fails", "reason": "known", "until": "2030-01-31"}},
    )
    profile = load_profile(name)
    lacking = [bool(profile.unmet_need(need)) for need in ("destructive", "network_policies", "own.jobs", "exec")]
    assert lacking == [True, True, True, False]
    assert (profile.cluster.fingerprint, profile.site.scheme, profile.site.entrance) == ("abc", "https", "edge")
    assert profile.expected["JS-503"].reason == "known"
    told = capsys.readouterr().err.partition("no effect")[2]
    assert all(key in told for key in ("system", "limits.outage.value", "expected.JS-503.verdict"))


@pytest.mark.parametrize("section", ["kube", "parts", "entrance", "services", "credentials", "autoscaler"])
@pytest.mark.parametrize("value", ["text", [1], None])
def test_a_damaged_profile_of_format_1_is_refused_or_its_section_named(
    first: Path, section: str, value: Any, capsys: pytest.CaptureFixture[str]
) -> None:
    try:
        load_profile(edited(first, **{section: value}))
    except Refusal:
        return
    assert value is None or section in capsys.readouterr().err.partition("no effect")[2]


def test_halt_goes_to_the_cluster_of_a_profile_of_format_1(first: Path, capsys: pytest.CaptureFixture[str]) -> None:
    with small_api() as production, small_api() as staging:
        apis = {"production": production, "staging": staging}
        kubeconfig = {
            "current-context": "production",
            "contexts": [{"name": name, "context": {"cluster": name, "user": "u"}} for name in apis],
            "clusters": [{"name": name, "cluster": {"server": api.url}} for name, api in apis.items()],
            "users": [{"name": "u", "user": {"token": "good"}}],
        }
        Path(os.environ["KUBECONFIG"]).write_text(json.dumps(kubeconfig))
        assert cli.main(["--profile", edited(first, kube={"context": "staging"}), "halt"]) == ExitCode.OK
    assert (bool(staging.seen), bool(production.seen)) == (True, False)
    assert "mistake" not in capsys.readouterr().err


def test_a_fault_record_is_read_whole(release: Path) -> None:
    fault = known(release)["fault"]
    [found] = intents.read_all(MagicMock(list=lambda *_, **__: [fault["record"]]))
    assert list(differences(fault["meaning"], json.loads(json.dumps(dataclasses.asdict(found))))) == []


def test_the_janitor_reverts_a_fault_record_without_a_conversion(release: Path) -> None:
    record = known(release)["fault"]["record"]
    objects = {
        "/api/v1/namespaces/shop/pods/db-0": {"metadata": {"uid": "uid-1"}},
        "/api/v1/nodes/node-2": {"metadata": {}, "status": {"conditions": [{"type": "Ready", "status": "True"}]}},
        "/apis/apps/v1/namespaces/shop/deployments/web": {
            "metadata": {"uid": "uid-2", "resourceVersion": "1"},
            "spec": {"replicas": 0},
        },
    }

    def patch(path: str, operations: list[Any]) -> str:
        [replicas] = [operation["value"] for operation in operations if operation["path"] == "/spec/replicas"][-1:]
        objects[path.partition("?")[0]]["spec"]["replicas"] = replicas
        return ""

    api = MagicMock(get=MagicMock(side_effect=objects.get), patch=patch)
    api.list.return_value, api.command.return_value = ([], None), ""
    Reverter(api, "holdfast", print).revert(record, "its run has died", 0, node_status_current=True)
    api.command.assert_called_once_with("shop", "db-0", "postgres", ["kill", "-CONT", "1"])
    assert objects["/apis/apps/v1/namespaces/shop/deployments/web"]["spec"]["replicas"] == 3
    api.delete.assert_any_call("/api/v1/namespaces/holdfast/configmaps/fault-1")
    if "restore-1" in record["data"]["revert"]:
        api.get.assert_any_call("/apis/batch/v1/namespaces/copies/jobs/restore-1")


def test_results_and_history_make_a_report_and_a_catalogue(release: Path, wheel: Path) -> None:
    shutil.rmtree(release / "features")  # a workspace with nothing but its reports
    (release / "holdfast.yaml").touch()
    stored = [json.loads(file.read_text()) for file in release.glob(f"{RUN}/results/*-result.json")]
    history = (release / "reports/history.jsonl").read_text()
    assert {result.uuid for result in read_results(release / RUN / "results")} == {result["uuid"] for result in stored}
    ran = installed(wheel, release, "-m", "holdfast.cli", "report")
    assert ran.returncode == ExitCode.OK, ran.stderr
    assert (release / "reports/history.jsonl").read_text().splitlines() == history.splitlines()
    page = (release / "reports/latest/index.html").read_text()
    broken = {label["value"] for result in stored if result["status"] == "failed" for label in result["labels"]}
    promises = sorted(promise for promise in broken if promise.startswith("JS-"))
    assert promises
    assert [promise for promise in promises if promise not in page] == []
    listed = installed(wheel, release, "-m", "holdfast.cli", "catalogue").stdout.splitlines()
    words = {line.split()[0]: line for line in listed if line}
    assert [promise for promise in promises if "broken (1 January 2026" not in words[promise]] == []


def rerun_of(release: Path, features: Path) -> list[Any]:
    os.environ["HOLDFAST_RUN_DIR"] = str(release / RUN)
    found = [read(file) for file in sorted(features.rglob("*.feature"))]
    rerun.deselect_finished(found, selection.parse_behave_config(rerun.ARGUMENTS))
    return [scenario for feature in found for scenario in feature.walk_scenarios() if not scenario.should_skip]


def without_wording(document: Any) -> Any:
    """Replaces each message in results.json by its type: messages may be reworded, everything else must stay."""
    if isinstance(document, list):
        return [without_wording(item) for item in document]
    if isinstance(document, dict):
        messages = ("headline", "notes", "why", "text", "title", "causes", "limit")
        return {key: type(value) if key in messages else without_wording(value) for key, value in document.items()}
    return document


def test_the_exports_of_92e8eda2_keep_their_keys_and_series(tmp_path: Path) -> None:
    (unpack("92e8eda2", tmp_path) / "holdfast.yaml").touch()
    shutil.rmtree(tmp_path / "features")
    released = shutil.copytree(tmp_path / RUN, tmp_path / "released")
    finalize_run(tmp_path / RUN)
    before, after = (json.loads((run / "results.json").read_text()) for run in (released, tmp_path / RUN))
    for document in (before, after):  # result files have random names, and a later release adds promises
        document["checks"] = {check["id"]: check for check in document["checks"]}
        document["promises"] = {(promise["subject"], promise["id"]): promise for promise in document["promises"]}
    assert list(differences(without_wording(before), without_wording(after))) == []
    series = re.findall(r"^(holdfast_.*) \S+$", (released / "metrics.prom").read_text(), re.MULTILINE)
    assert series
    assert [name for name in series if name not in (tmp_path / RUN / "metrics.prom").read_text()] == []


@pytest.mark.parametrize("name", ["16cc32e4", "92e8eda2", "c32943d3"])
def test_a_later_run_is_compared_with_the_stored_outcomes(name: str, tmp_path: Path) -> None:
    (unpack(name, tmp_path) / "holdfast.yaml").touch()
    stored = json.loads((tmp_path / "reports/latest/outcomes.json").read_text())["scenarios"]
    for file in tmp_path.glob(f"{RUN}/results/*-result.json"):
        result = json.loads(file.read_text())
        status = "failed" if result["status"] == "passed" else result["status"]
        file.write_text(json.dumps(result | {"start": result.get("start", 0) + 3_600_000, "status": status}))
    changes = compare_and_store(tmp_path / RUN / "results")
    assert (changes.error, changes.compared) == ("", len(stored))
    assert {change.message.split()[0] for change in changes.differences} == {"Newly"}
    kept = json.loads((tmp_path / "reports/latest/outcomes.json").read_text())["scenarios"]
    assert list(differences(stored, {key: outcomes[:1] for key, outcomes in kept.items()})) == []


def test_failed_scenarios_are_run_again(old: Path, tmp_path: Path) -> None:
    release = unpack(old.name, tmp_path)
    again = rerun_of(release, CHECKOUT / "support/tests/mixture/features")
    red = {scenario.name for scenario in read_results(release / RUN / "results") if scenario.status == "failed"}
    assert red & {scenario.name for scenario in again}


def test_red_results_of_renamed_scenarios_name_their_promises(first: Path) -> None:
    with pytest.raises(Refusal, match=r"may have renamed them.*holdfast test --tags '@JS-\d+"):
        rerun_of(first, CHECKOUT / "features/jewelry-shop")
