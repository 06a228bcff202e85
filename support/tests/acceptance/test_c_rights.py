"""The rights that `holdfast rights` prints are enough for a run, and a run without one of them does not even begin."""

from __future__ import annotations

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import yaml

from holdfast.base.errors import ExitCode
from holdfast.base.settings import new_run_id
from holdfast.facts.folders import reports_dir
from holdfast.kube import Cluster
from holdfast.profiles.files import file_of
from holdfast.report.verdict import ScenarioResult, read_results
from holdfast.runner.conclusion import scenarios_by_promise
from support.tests.acceptance import accounts
from support.tests.acceptance.accounts import Audit
from support.tests.acceptance.conftest import BEHAVE, HOLDFAST, Run, assert_refused, within

pytestmark = pytest.mark.acceptance

SYSTEM, ACCOUNT = "jewelry-shop", "holdfast:suite"


@pytest.fixture(scope="module")
def roles(run: Run, tmp_path_factory: pytest.TempPathFactory) -> str:
    """What `holdfast rights` prints for the shop, with the consent that its probe pods need."""
    body = yaml.safe_load(file_of(SYSTEM).read_text())
    body["allow"]["namespaces"] = "Only tests use this cluster."
    (file := tmp_path_factory.mktemp("profile") / "shop.yaml").write_text(yaml.safe_dump(body))
    return run(HOLDFAST, "rights", "--profile", str(file)).text


@pytest.fixture(scope="module")
def config(roles: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """A kubeconfig of the account that has them."""
    accounts.grant(roles)
    yield accounts.kubeconfig_of(ACCOUNT, tmp_path_factory.mktemp("account"))
    accounts.withdraw(roles)


def test_scenarios_without_faults_need_only_the_look_permissions(run: Run, roles: str, config: Path) -> None:
    """The roles of `rights look`: with a shop of its own, and a look at what dead runs have left."""
    accounts.grant(run(HOLDFAST, "rights", "look").text)
    try:
        ran = run(BEHAVE, "--tags", "@smoke or @JS-207", env={"HOLDFAST_KUBECONFIG": str(config)})
        assert ran.code == 0, ran.problem
        assert_refused(
            run(BEHAVE, "--tags", "@JS-1152", env={"HOLDFAST_KUBECONFIG": str(config)}), ExitCode.MISSING_RIGHT
        )
    finally:  # the next test is not about this one's mistakes
        accounts.grant(roles)


@pytest.mark.usefixtures("config")
def test_an_in_cluster_run_has_enough_permissions_and_survives_losing_its_pod(run: Run, runner_image: str) -> None:
    """Losses of instances with all that is needed to mend them, and strangers."""
    cluster, selector = accounts.administrator(), "holdfast.dev/role=suite"

    def results() -> list[ScenarioResult]:
        folders = (reports_dir() / "runs").glob(f"*-{name}/results")
        return [result for folder in folders for result in read_results(folder)]

    name, words = new_run_id(), ["test", "--in-cluster", "--tags", "@JS-1152 or @JS-903"]
    with ThreadPoolExecutor() as pool:
        running = pool.submit(run, HOLDFAST, *words, env={"HOLDFAST_RUN": name, "HOLDFAST_CHOSEN_IMAGE": runner_image})
        within(600, lambda: running.done() or bool(results()))  # seconds: the load generator may have to be built
        for pod in cluster.list("pods", "holdfast", selector):
            cluster.delete("pods", pod["metadata"]["name"], "holdfast")
        ran = running.result()
    assert ran.code == 0, ran.problem
    assert "was lost" in ran.text
    written = scenarios_by_promise()
    assert [result.status for result in results()] == ["passed"] * len(written["JS-1152"] + written["JS-903"])
    assert not cluster.list("jobs", "holdfast", selector)


def test_a_right_that_is_missing_stops_the_run_before_it_begins(run: Run, config: Path) -> None:
    account = Cluster.connect(config, None)
    audit = Audit(account, f"system:serviceaccount:{ACCOUNT}")

    def try_to_run() -> None:
        ran = run(BEHAVE, "--tags", "@JS-1152", env={"HOLDFAST_KUBECONFIG": str(config)})
        assert_refused(ran, ExitCode.MISSING_RIGHT, "create pods/eviction in jewelry-shop", "holdfast rights")

    with accounts.without_permission(account, "create", "pods", SYSTEM, "eviction"):
        assert audit.changes_during(try_to_run) == []
