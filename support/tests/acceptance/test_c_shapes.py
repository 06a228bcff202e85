"""Each set-up with safe settings keeps every promise that applies to its shape, and its sabotages are caught."""

import re
import shutil

import pytest

from holdfast.runner.conclusion import read_run_verdict
from holdfast_lab.embedded.system_images import environment_of
from holdfast_lab.systems import SETUPS
from support.tests.acceptance.conftest import BEHAVE, HOLDFAST, within

pytestmark = [pytest.mark.acceptance, pytest.mark.shapes, pytest.mark.usefixtures("_examples_asleep")]
# Under repmgr the two scenarios of PG-108 are skipped while the primary is on the control plane node.
CHECKS = {
    "single": "7 4",
    "announce": "11",
    "redis-cluster": "8",
    "pgbouncer": "16",
    "repmgr": "1[234]",
    "gateway": "10",
}
# Two servers share a node and their volumes are local: the first evicted one stays Pending, and uses up the budget.
NOT_KEPT = {"redis-cluster": ["--tags", "not @RD-111"]}


@pytest.fixture
def setup(run, request):
    try:
        up = run(HOLDFAST, "up", "--with", request.param)
        assert up.code == 0, up.problem
        yield request.param
    finally:
        run(HOLDFAST, "down", "--with", request.param)


@pytest.mark.parametrize("setup", CHECKS, indirect=True)
def test_it_keeps_its_promises(run, setup):
    checked = run(HOLDFAST, "--profile", setup, "profile", "check")
    assert (checked.code, "Connection tests, from" in checked.text) == (0, True), checked.problem
    assert "writes-reach-replicas" not in checked.text
    ran = run(HOLDFAST, "--profile", setup, "test", *NOT_KEPT.get(setup, []))
    assert ran.code == 0, ran.problem
    assert all(re.search(rf"[Aa]ll {count} scenarios passed", ran.text) for count in CHECKS[setup].split()), ran.text


@pytest.mark.parametrize("setup", ["storefront"], indirect=True)
def test_a_website_outlives_a_workload_a_service_elsewhere_and_an_outside_host(run, setup):
    ran = run(HOLDFAST, "--profile", setup, "test", "--tags", "@WB-118")
    assert (ran.code, "all 6 scenarios passed" in ran.text.lower()) == (0, True), ran.problem


# A sabotage may redeploy its set-up. For `storefront`, that includes the namespace `inventory`.
SABOTAGED = {
    "single": "single",
    "announce": "announced",
    "django": "django",
    "notes": "notes",
    "cnpg": "orders",
    "outside": "outside",
    "storefront": "storefront",
}


@pytest.mark.parametrize(
    "setup",
    [pytest.param(name, marks=pytest.mark.changes(f"{home}/*", "inventory/*")) for name, home in SABOTAGED.items()],
    indirect=True,
)
def test_its_sabotages_are_caught(run, setup):
    ran = run(HOLDFAST, "prove", setup)
    assert ran.code == 0, ran.problem


@pytest.fixture
def archived(run):
    """The profile of `cnpg` with its archive. SeaweedFS is taken out again: the other tests fail over without it."""
    try:
        up = run(HOLDFAST, "up", "--with", "cnpg", "--add", "seaweedfs")
        assert up.code == 0, up.problem
        yield str(SETUPS / "cnpg" / "profile-backup.yaml")
    finally:
        run(HOLDFAST, "down", "--with", "cnpg")
        shutil.rmtree(environment_of("seaweedfs").prefix, ignore_errors=True)


@pytest.mark.changes("orders/*")
def test_an_operators_recovery_needs_a_base_backup_and_leaves_nothing(run, archived):
    def drill():
        ran = run(HOLDFAST, "--profile", archived, "test", "--tags", "@PG-116")
        assert within(60, lambda: "holdfast-copy" not in run(HOLDFAST, "kubectl", *made).text)
        return ran

    made = ["-n", "orders-restore", "get", "clusters,imagecatalogs,all,pvc,secrets,sa,roles,networkpolicies"]
    ran = drill()
    assert (ran.code, "until the restored database accepted a write" in ran.text) == (0, True), ran.problem
    moved = '{"spec": {"backup": {"barmanObjectStore": {"serverName": "orders-v2"}}}}'
    assert run(HOLDFAST, "kubectl", "-n", "orders", "patch", "cluster/orders", "--type=merge", "-p", moved).code == 0
    ran = drill()
    assert (ran.code, "has no finished base backup" in ran.text) == (1, True), ran.problem


@pytest.mark.parametrize("setup", ["django"], indirect=True)
def test_a_journey_on_an_application_of_others_is_green_and_leaves_nothing(run, setup):
    checked = run(HOLDFAST, "--profile", setup, "profile", "check")
    assert (checked.code, "a customer signs in" in checked.text) == (0, True), checked.problem
    for chosen, checks in (
        (["support/holdfast_examples/setups/django/features"], 5),
        (["--tags", "@WB-107 or @WB-111 or @WB-115"], 6),
    ):
        ran = run(HOLDFAST, "--profile", setup, "test", *chosen)
        assert (ran.code, f"all {checks} scenarios passed" in ran.text.lower()) == (0, True), ran.problem
    psql = ["psql", "-U", "postgres", "-h", "/run/postgresql", "django", "-Atc", "SELECT url FROM django_flatpage"]
    left = run(HOLDFAST, "kubectl", "-n", setup, "exec", "orders-db-0", "-c", "postgres", "--", *psql)
    assert [line for line in left.text.splitlines() if line.startswith("/")] == ["/welcome/"], left.problem


@pytest.mark.parametrize("setup", ["outside"], indirect=True)
def test_stores_outside_the_cluster_and_their_website_keep_their_promises(run, setup, tmp_path):
    checked = run(HOLDFAST, "--profile", setup, "profile", "check")
    assert (checked.code, "cannot be undone" in checked.text) == (0, True), checked.problem
    kept = ["PG-112", "PG-115", "PG-117", "RD-107", "RD-112", "RD-113", "WB-106", "WB-111", "WB-112"]
    tags = " or ".join(f"@{promise}" for promise in kept)
    ran = run(BEHAVE, "--tags", tags, env={"HOLDFAST_PROFILE": setup, "HOLDFAST_RUN_DIR": str(tmp_path)})
    assert ran.code == 0, ran.problem
    assert (
        sorted(promise.id for promise in read_run_verdict(tmp_path / "results").judged if promise.state == "kept")
        == kept
    ), ran.text
