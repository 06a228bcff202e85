"""`holdfast profile check` sends real requests through a real agent, and reports when it could not."""

from __future__ import annotations

import os
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any
from unittest import mock

import pytest

from holdfast import cli
from holdfast.base.errors import ExitCode, Refusal, Unknown
from holdfast.clusters.existing import ExistingProvider
from holdfast.commands.profile_check import connection_tests
from holdfast.commands.profile_check.check import ProfileCheckResult
from holdfast.commands.profile_check.connection_tests import add_connection_results, try_install_observer
from holdfast.findings import rules
from holdfast.findings.finding import as_findings
from holdfast.observer import install, rollout
from holdfast.observer.in_cluster import ClusterObserver
from holdfast.observer.observer import Observer
from holdfast.profiles import Profile, load_profile
from holdfast.stores.common.store import Store
from support.tests.checks.web.test_any_website import SPACE, Home
from support.tests.checks.web.test_pages import pages
from support.tests.fakes.certificates import running_http_server
from support.tests.fakes.kubelet_fake import forwarding_api_server, real_agent
from support.tests.fakes.nodes_fake import Nodes
from support.tests.fakes.small_api import small_api

PLATFORM = ExistingProvider([], "")
DATABASE = {"postgres": {"orders": {"statefulset": "orders", "account": {"secret": "orders/password"}}}}
WARNING = "server: the NetworkPolicy deny blocks holdfast's pods from port 8000"


@pytest.fixture
def observer(tmp_path: Path) -> Iterator[Observer]:
    with real_agent(tmp_path) as port, forwarding_api_server(port, tmp_path) as ways:
        yield ClusterObserver(ways.cluster)


def profile_of(**sections: Any) -> Profile:
    return Profile.model_validate({"promises": ["web", "postgres"], "cluster": {"namespace": SPACE}, **sections})


def site(port: int = 1, **more: Any) -> Profile:
    web = {"url": f"http://127.0.0.1:{port}", "workloads": ["server"], **more}
    return profile_of(workloads={"server": {"deployment": "notes", "replicas": 2}}, web={"notes": web})


def fitting(profile: Profile) -> ProfileCheckResult:
    return ProfileCheckResult(
        ["server"], "", [], [("Serving", {"WB-101"})], {}, [], [], warnings=[WARNING], profile=profile
    )


def trial(checked: ProfileCheckResult, observer: Observer | str) -> ProfileCheckResult:
    home = Home()
    found = add_connection_results(checked, home.as_cluster(), PLATFORM, observer)
    assert home.mutations == []
    return found


def test_a_responding_page_is_reported_and_clears_the_warning(observer: Observer) -> None:
    with running_http_server(pages({"/": (200, "")}), None) as port:
        found = trial(fitting(site(port)), observer)
    assert found.connection_lines[1:] == [f"  notes: http://127.0.0.1:{port}/ responds"]
    assert (found.exit_code, found.warnings) == (ExitCode.OK, [])


@pytest.mark.parametrize(("more", "told"), [({"page": "/gone"}, "set `page`"), ({"contains": "Notes"}, "without")])
def test_a_wrong_page_is_a_difference(observer: Observer, more: dict[str, str], told: str) -> None:
    with running_http_server(pages({"/": (200, "")}), None) as port:
        found = trial(fitting(site(port, **more)), observer)
    (difference,) = found.differences
    assert difference.startswith("notes: through 127.0.0.1")
    assert told in difference
    assert (found.exit_code, found.connection_lines) == (ExitCode.USAGE, [])


def test_a_website_that_cannot_be_reached_is_a_difference(observer: Observer) -> None:
    found = trial(fitting(site()), observer)
    assert found.differences[0].startswith("notes: ")
    assert found.exit_code == ExitCode.USAGE


@pytest.mark.parametrize(("asleep", "why"), [("", "--read-only"), ("holdfast up", "the system is scaled to zero")])
def test_an_unchecked_target_is_reported_and_keeps_its_warning(asleep: str, why: str) -> None:
    found = trial(replace(fitting(site()), wake_command=asleep), "--read-only")
    assert f"Passwords, ports and pages were not tested: {why}." in found.lines()
    assert (found.exit_code, found.warnings) == (ExitCode.OK, [WARNING])


def test_checks_that_time_out_are_counted_and_not_called_healthy(
    observer: Observer, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(connection_tests, "_START_DEADLINE_S", 0.0)
    found = trial(fitting(site()), observer)
    assert "not tested, because the check ran out of time" in "\n".join(found.lines())
    assert (found.differences, found.warnings) == ([], [WARNING])


def store(monkeypatch: pytest.MonkeyPatch, try_out: Any, *risks: str) -> None:
    found = as_findings(risks, rules.UNSAFE_SETTING, "PG-104")
    made = mock.Mock(Store, try_out=try_out, primary_name=lambda: "orders-0", findings=lambda _: found)
    monkeypatch.setattr(connection_tests, "find_any_store", lambda *_: made)


@pytest.mark.parametrize("risks", [(), ("fsync is off",)])
def test_a_store_reports_its_primary_and_why_no_run_would_stop_it(
    observer: Observer, monkeypatch: pytest.MonkeyPatch, risks: tuple[str, ...]
) -> None:
    store(monkeypatch, list, *risks)
    found = trial(fitting(profile_of(**DATABASE)), observer)
    assert (found.connection_lines[1:], found.exit_code) == (["  orders: orders-0 is the primary"], ExitCode.OK)
    warned = "  orders: fsync is off (PG-104) [unsafe-setting]\n    So holdfast injects no fault into a writable member"
    assert (warned in "\n".join(found.lines())) == bool(risks)


@pytest.mark.parametrize("try_out", [lambda: ["wrong password"], mock.Mock(side_effect=Unknown("wrong password"))])
def test_a_store_that_rejects_the_login_is_a_difference(
    observer: Observer, monkeypatch: pytest.MonkeyPatch, try_out: Any
) -> None:
    store(monkeypatch, try_out)
    found = trial(fitting(profile_of(**DATABASE)), observer)
    assert (found.differences, found.exit_code) == (["orders: wrong password"], ExitCode.USAGE)


def test_an_observer_that_no_node_starts_is_not_waited_for(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(rollout, "_PLACED_S", -1.0)
    api = Nodes()
    api.status_of = lambda *_: None
    api.put("events", "earlier", install.NAMESPACE, message="looking up service account")
    told = try_install_observer(api.cluster(), PLATFORM, site())
    assert str(told).startswith("no node is starting holdfast's observer")
    assert not api.all("daemonsets")


@pytest.fixture
def workspace(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[mock.Mock]:
    """With a profile that fits its cluster; gives what would install the observer."""
    monkeypatch.chdir(tmp_path)
    Path("own.yaml").write_text("promises: [web]\ncluster: {namespace: site}\nweb: {site: {url: 'http://site'}}\n")
    monkeypatch.setattr("holdfast.commands.profile_check.check.check", lambda *_: fitting(site()))
    monkeypatch.setattr(connection_tests, "try_install_observer", installing := mock.Mock(return_value="no room"))
    monkeypatch.setattr("holdfast.commands.profile_check.admission.dry_runs_for", lambda *_: None)
    with small_api() as api:
        own = {"PATH": os.environ["PATH"], "HOME": str(tmp_path), "HOLDFAST_STATE": str(tmp_path / "state")}
        with mock.patch.dict(os.environ, own, clear=True):
            os.environ["KUBECONFIG"] = str(api.write_kubeconfig(tmp_path, {"token": "good"}))
            yield installing


@pytest.mark.parametrize(
    ("words", "why", "code"), [([], "no room", ExitCode.PLATFORM_FAILED), (["--read-only"], "--read-only", ExitCode.OK)]
)
def test_an_observer_that_cannot_start_fails_the_check_but_read_only_installs_none(
    workspace: mock.Mock, capsys: pytest.CaptureFixture[str], words: list[str], why: str, code: ExitCode
) -> None:
    assert cli.main(["profile", "check", "own.yaml", *words]) == code
    assert f"ports and pages were not tested: {why}." in capsys.readouterr().out
    assert workspace.called == (not words)


def test_nothing_is_installed_where_no_run_could_begin(workspace: mock.Mock, monkeypatch: pytest.MonkeyPatch) -> None:
    refused = replace(fitting(site()), refusals=[Refusal("It may not.", "", ExitCode.MISSING_RIGHT)])
    monkeypatch.setattr("holdfast.commands.profile_check.check.check", lambda *_: refused)
    assert cli.main(["profile", "check", "own.yaml"]) == ExitCode.MISSING_RIGHT
    assert not workspace.called


@pytest.mark.parametrize(("profile", "is_tried"), [(site(), False), (profile_of(web={"w": {"url": "http://w"}}), True)])
def test_connections_are_tested_unless_all_workloads_are_missing(
    workspace: mock.Mock, monkeypatch: pytest.MonkeyPatch, profile: Profile, is_tried: bool
) -> None:
    monkeypatch.setattr(
        "holdfast.commands.profile_check.check.check", lambda *_: replace(fitting(profile), matching_entries=[])
    )
    cli.main(["profile", "check", "own.yaml"])
    assert workspace.called == is_tried


def test_nothing_is_installed_without_a_cluster(workspace: mock.Mock, capsys: pytest.CaptureFixture[str]) -> None:
    assert cli.main(["--kubeconfig", "missing", "profile", "check", "own.yaml"]) == ExitCode.NO_PLATFORM
    assert "not compared with a cluster" in capsys.readouterr().out
    assert not workspace.called


@pytest.mark.parametrize(("promises", "user"), [(["jewelry-shop"], "jewelry_readonly"), (["postgres"], None)])
def test_a_database_is_read_with_the_account_that_its_scenarios_use(
    observer: Observer, monkeypatch: pytest.MonkeyPatch, promises: list[str], user: str | None
) -> None:
    readers = []

    def find_store(system: Any, _: str) -> Any:
        readers.append((system.subject, getattr(system.reader_account, "user", None)))
        return mock.Mock(try_out=lambda: ["it is not reached"])

    monkeypatch.setattr(connection_tests, "find_any_store", find_store)
    trial(fitting(load_profile("jewelry-shop").model_copy(update={"promises": promises, "web": {}})), observer)
    assert ("database", user) in readers
