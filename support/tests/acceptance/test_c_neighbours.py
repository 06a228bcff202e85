"""Another team's CloudNativePG primary stays where it is unless the profile allows a cordon."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path

import pytest
import yaml

from holdfast.base.errors import ExitCode
from holdfast.kube.workloads import is_ready
from holdfast.profiles.files import file_of
from holdfast.profiles.observer import OWN_IMAGE
from support.tests.acceptance import accounts
from support.tests.acceptance.conftest import HOLDFAST, Run, within

pytestmark = [pytest.mark.acceptance, pytest.mark.shapes]

OURS, THEIRS, READY_S = "orders", "billing", 300
FOREIGN: dict[str, str | None] = {"HOLDFAST_PLATFORM": "existing"}  # where no node loses its power
NEIGHBOUR = """
apiVersion: v1
kind: Namespace
metadata: {{name: billing}}
---
apiVersion: postgresql.cnpg.io/v1
kind: ImageCatalog
metadata: {{name: postgres, namespace: billing}}
spec: {{images: [{{major: 15, image: "localhost/holdfast/postgres:1"}}]}}
---
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata: {{name: ledger, namespace: billing}}
spec:
  instances: 2
  imageCatalogRef: {{apiGroup: postgresql.cnpg.io, kind: ImageCatalog, name: postgres, major: 15}}
  postgresUID: 10002
  postgresGID: 10002
  storage: {{size: 512Mi}}
  smartShutdownTimeout: 5
  postgresql: {{parameters: {{shared_buffers: 16MB}}}}
  affinity:
    podAntiAffinityType: required
    topologyKey: kubernetes.io/hostname
    nodeAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          preference: {{matchFields: [{{key: metadata.name, operator: In, values: [{node}]}}]}}
"""


def primary(namespace: str) -> tuple[str, str]:
    """Return the primary's pod and node, or empty strings if there is no primary."""
    pods = accounts.administrator().list("pods", namespace, "cnpg.io/instanceRole=primary")
    return (pods[0]["metadata"]["name"], pods[0]["spec"]["nodeName"]) if pods else ("", "")


def leadership() -> tuple[str, str]:
    """Return the neighbour's primary and the time of its promotion."""
    status = accounts.administrator().get("postgresql.cnpg.io/v1/clusters", "ledger", THEIRS)["status"]
    return status["currentPrimary"], status["currentPrimaryTimestamp"]


@pytest.fixture(scope="module")
def _delivered(run: Run) -> Iterator[None]:
    """A set-up that is running already stays."""
    there = accounts.administrator().list("pods", OURS)
    try:
        assert there or run(HOLDFAST, "up", "--with", "cnpg").code == 0
        yield
    finally:
        if not there:
            run(HOLDFAST, "down", "--with", "cnpg")


@pytest.fixture
def neighbour(_delivered: None) -> Iterator[str]:
    """A second Cluster in a namespace without the label, with its primary on the node of ours."""
    cluster, node = accounts.administrator(), primary(OURS)[1]
    try:
        accounts.grant(NEIGHBOUR.format(node=node))
        assert within(READY_S, lambda: sum(map(is_ready, cluster.list("pods", THEIRS, "cnpg.io/podRole=instance"))) > 1)
        assert primary(THEIRS)[1] == node == primary(OURS)[1]
        yield node
    finally:
        cluster.delete("namespaces", THEIRS)
        assert within(READY_S, lambda: not cluster.list("namespaces", fields=f"metadata.name={THEIRS}"))


def profile(folder: Path, **allow: str) -> str:
    body = yaml.safe_load(file_of("cnpg").read_text()) | {"allow": allow, "observer": {"image": OWN_IMAGE}}
    (file := folder / "holdfast.yaml").write_text(yaml.safe_dump(body))
    return str(file)


def node_patches(since: datetime) -> list[str]:
    lines = accounts.Audit(accounts.administrator(), "kubernetes-admin")._lines()
    lines = [event for event in lines if "dryRun" not in event["requestURI"]]
    recent = (event for event in lines if datetime.fromisoformat(event["requestReceivedTimestamp"]) > since)
    return [event["requestURI"] for event in recent if event["verb"] == "patch" and "/nodes/" in event["requestURI"]]


def test_a_cordon_needs_the_opt_in_and_moves_the_neighbours_primary(run: Run, neighbour: str, tmp_path: Path) -> None:
    before, began = leadership(), datetime.now(UTC)
    without = ["--profile", profile(tmp_path)]
    assert "allow: {cordon: ...}" in run(HOLDFAST, *without, "profile", "check", env=FOREIGN).text
    ran = run(HOLDFAST, *without, "test", "--tags", "@PG-114", env=FOREIGN)
    assert (ran.code, "allow: {cordon: ...}" in ran.text) == (ExitCode.NOTHING_RUN, True), ran.problem
    assert (leadership(), node_patches(began)) == (before, [])

    consenting = ["--profile", profile(tmp_path, cordon="The neighbour is this test's own.")]
    checked = run(HOLDFAST, *consenting, "profile", "check", env=FOREIGN)
    assert f"other teams' primaries on {neighbour}: {THEIRS}/{before[0]}" in checked.text
    ran = run(HOLDFAST, *consenting, "test", "--tags", "@PG-114", env=FOREIGN)
    assert node_patches(began), ran.problem
    assert within(60, lambda: leadership()[0] != before[0])


@pytest.mark.usefixtures("neighbour")
def test_the_neighbours_primary_stays_through_a_full_run(run: Run, tmp_path: Path) -> None:
    """Our primary moves from node to node meanwhile, so the audit log says that none was cordoned."""
    before, began = leadership(), datetime.now(UTC)
    ran = run(HOLDFAST, "--profile", profile(tmp_path), "test", env=FOREIGN)
    assert "the primary database is killed without warning ... passed" in ran.text, ran.problem
    assert (leadership(), node_patches(began)) == (before, [])
