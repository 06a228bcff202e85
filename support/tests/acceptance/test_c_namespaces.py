"""A website whose database is in another namespace, tested by an account that has only the printed roles."""

from __future__ import annotations

import os
import secrets
import signal
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import pytest
import yaml

from holdfast.base.errors import ExitCode
from holdfast.faults import intents
from holdfast.kube import Cluster, Json
from holdfast.kube.workloads import is_ready
from holdfast.profiles.files import file_of
from holdfast.runner.rbac_manifest import TESTED_NAMESPACE_LABEL
from holdfast_lab import kubectl
from holdfast_lab.embedded.platform import EmbeddedProvider
from support.tests.acceptance import accounts
from support.tests.acceptance.conftest import BEHAVE, HOLDFAST, CommandOutcome, Run, within

pytestmark = [pytest.mark.acceptance, pytest.mark.shapes]

SITE, DATA = "guest-site", "guest-data"
READY_S = 300
OPT_IN = {"faults_on": {f"{DATA}/orders-db": "Its owners have agreed."}}
STOPPED = """
Feature: A stopped database

  @disruptive
  Scenario: The database stays stopped until somebody reverts that
    Given data is being saved in the database all the time
    When every pod of the database is stopped for 500 seconds
    Then the database is healthy again within 600 seconds
"""


def as_administrator(*arguments: str) -> str:
    return kubectl.run(EmbeddedProvider(), list(arguments))


def manifests_of(setup: str, old_namespace: str, namespace: str) -> list[Json]:
    """Return the objects of a set-up, moved to another namespace."""
    folder = file_of(setup).with_name("manifests")
    text = as_administrator("kustomize", "--load-restrictor=LoadRestrictionsNone", str(folder))
    text = text.replace(f"namespace: {old_namespace}\n", f"namespace: {namespace}\n")
    text = text.replace("notes@postgres/notes", f"postgres@orders-db.{DATA}/postgres")
    bodies = list(yaml.safe_load_all(text))
    bodies[0]["metadata"]["name"] = namespace  # kustomize puts the Namespace first
    return [body for body in bodies if body["kind"] != "Ingress" and body["metadata"]["name"] != "postgres"]


def secret(namespace: str, name: str, data: dict[str, str]) -> Json:
    metadata = {"name": name, "namespace": namespace}
    return {"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "stringData": data}


def ready_pods(namespace: str) -> int:
    return sum(map(is_ready, accounts.administrator().list("pods", namespace)))


@pytest.fixture(scope="module")
def _deployed(run: Run) -> Iterator[None]:
    """Deploy the website of `notes` and the database of `patroni`, each in a new namespace."""
    cluster = accounts.administrator()
    for setup, namespace in (("notes", "notes"), ("patroni", "databases")):
        if not cluster.list("statefulsets", namespace):  # loads its images onto the nodes
            assert run(HOLDFAST, "up", "--with", setup).code == ExitCode.OK
            run(HOLDFAST, "down", "--with", setup)
    password = secrets.token_hex(12)
    keys = [f"{user}-password" for user in ("superuser", "replication", "rewind", "patroni-api")]
    bodies = [
        *manifests_of("patroni", "databases", DATA),
        *manifests_of("notes", "notes", SITE),
        secret(DATA, "postgres-secrets", dict.fromkeys(keys, password)),
        secret(SITE, "postgres-secrets", dict.fromkeys(keys, "the same name, but the wrong password")),
        secret(SITE, "notes-database", {"password": password}),
    ]
    try:
        accounts.grant(yaml.safe_dump_all(bodies))
        as_administrator("-n", SITE, "create", "serviceaccount", "tester")
        assert within(READY_S, lambda: (ready_pods(SITE), ready_pods(DATA)) == (2, 3))
        yield
    finally:
        roles = "roles,rolebindings,clusterroles,clusterrolebindings"
        as_administrator("delete", roles, "--all-namespaces", "-l", f"{TESTED_NAMESPACE_LABEL}={SITE}")
        as_administrator("delete", "namespaces", SITE, DATA, "--ignore-not-found")


@dataclass
class Team:
    """The website's team, with its profile and its account."""

    run: Run
    profile: Path
    kubeconfig: Path

    @property
    def environment(self) -> dict[str, str]:
        return {"HOLDFAST_PLATFORM": "existing", "KUBECONFIG": str(self.kubeconfig)}

    def holdfast(self, *arguments: str) -> CommandOutcome:
        return self.run(HOLDFAST, "--profile", str(self.profile), *arguments, env=self.environment)

    def test(self, tags: str, *arguments: str) -> CommandOutcome:
        return self.holdfast("test", "--no-report", "--tags", tags, *arguments)

    def allow(self, opt_ins: Json) -> None:
        """Write the profile with these further opt-ins, and apply the roles that are printed for it."""
        body = yaml.safe_load(file_of("notes").read_text())
        database = yaml.safe_load(file_of("patroni").read_text())
        body["promises"] = ["web", "postgres"]
        body["cluster"] = {"namespace": SITE}
        body["observer"] = {"image": "localhost/holdfast/observer:2"}
        body["postgres"] = {"records": database["postgres"]["orders"] | {"namespace": DATA}}
        body["allow"] = database["allow"] | {"data_loss": {"records": "Only tests use it."}} | opt_ins
        self.profile.write_text(yaml.safe_dump(body))
        printed = self.holdfast("rights", "--user", f"system:serviceaccount:{SITE}:tester").text
        accounts.grant(printed[printed.index("---") :])


@pytest.fixture
def team(_deployed: None, run: Run, tmp_path: Path) -> Team:
    return Team(run, tmp_path / "holdfast.yaml", accounts.kubeconfig_of(f"{SITE}:tester", tmp_path))


def test_without_the_opt_in_nothing_hits_the_database(team: Team) -> None:
    team.allow({})
    assert not Cluster.connect(team.kubeconfig, None).allowed("delete", "pods", DATA)
    checked = team.holdfast("profile", "check")
    assert checked.code == ExitCode.OK, checked.problem
    assert f"In the namespace {DATA}: records." in checked.text
    ran = team.test("@WB-111 or @PG-102 or @WB-113")
    assert ran.code == ExitCode.NOTHING_RUN, ran.problem
    assert f"faults_on: {{{DATA}/orders-db:" in ran.text


def test_cutting_the_website_off_from_the_database_needs_no_opt_in(team: Team) -> None:
    team.allow({})
    name = "Customers are not left waiting while the database or cache of the website does not respond"
    ran = team.test("@WB-112", "--name", name)
    assert ran.code == ExitCode.OK, ran.problem


def test_the_other_namespace_needs_its_own_label(team: Team) -> None:
    team.allow(OPT_IN)
    as_administrator("label", "namespace", DATA, "holdfast.dev/faults-")
    try:
        ran = team.test("@WB-111")
    finally:
        as_administrator("label", "namespace", DATA, "holdfast.dev/faults=allowed")
    assert ran.code == ExitCode.UNSAFE_TARGET, ran.problem
    assert f"The namespace {DATA} has not opted in" in ran.text


@pytest.mark.parametrize("promise", ["WB-111", "PG-106", "WB-113"])
def test_with_both_the_promise_is_tested(team: Team, promise: str) -> None:
    team.allow(OPT_IN)
    ran = team.test(f"@{promise}")
    assert ran.code == ExitCode.OK, ran.problem


def test_the_janitor_reverts_the_fault_of_a_killed_run(team: Team, tmp_path: Path) -> None:
    environment = os.environ | team.environment
    subprocess.run([HOLDFAST, "init"], cwd=tmp_path, env=environment, check=True)
    team.allow(OPT_IN)
    cluster = accounts.administrator()
    (tmp_path / "features/stopped.feature").write_text(STOPPED)

    def replicas() -> int:
        return int(cluster.get("statefulsets", "orders-db", DATA)["spec"]["replicas"])

    command = [BEHAVE, "features/stopped.feature"]
    with subprocess.Popen(command, cwd=tmp_path, env=environment, start_new_session=True) as process:
        within(READY_S, lambda: replicas() == 0 or process.poll() is not None)
        assert process.poll() is None
        os.killpg(process.pid, signal.SIGKILL)
    assert replicas() == 0
    assert within(READY_S, lambda: replicas() == 3 and not intents.read_all(cluster))
    assert within(READY_S, lambda: ready_pods(DATA) == 3)
    removed = team.holdfast("uninstall")
    assert not cluster.list("roles", DATA, fields=f"metadata.name=holdfast-janitor.{SITE}"), removed.text
