"""Two teams in the real cluster: what holdfast installs for them is closed, their own, and removable."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from holdfast.base.errors import ExitCode
from holdfast.base.paths import state_dir
from holdfast.clusters import fault_log
from holdfast.commands.uninstall.team_objects import RBAC_KINDS
from holdfast.commands.uninstall.teams import OtherTeams
from holdfast.faults import intents, janitor
from holdfast.kube import Cluster
from holdfast.kube.workloads import is_ready
from holdfast.observer import presence
from holdfast.observer.in_cluster import ClusterObserver
from holdfast.observer.install import INSTANCE, NAMESPACE, ensure_namespace
from holdfast.observer.instances import installed_versions
from holdfast.observer.observer import Observer
from holdfast.profiles import load_profile
from holdfast.profiles.observer import OWN_IMAGE, ObserverSection
from support.tests.acceptance import accounts
from support.tests.acceptance.conftest import HOLDFAST, CommandOutcome, Run, within

pytestmark = pytest.mark.acceptance

ONE, TWO = "team-one", "team-two"
SOON_S = 120.0
NO_IMAGE = "localhost/No-Such:1"  # not even a valid name, so that no node tries for long
# A run that is killed during a release of the team's Deployment.
KILLED = """
import os, sys
from holdfast.base.limits import Limits
from holdfast.faults.releases import RolloutFault
from holdfast.profiles import load_profile
from holdfast.profiles.live import complete_from_cluster
from holdfast.runner.cluster_setup import open_fault_session
from support.tests.acceptance.accounts import administrator

cluster = administrator()
profile = complete_from_cluster(load_profile(sys.argv[1]), cluster)
session = open_fault_session(cluster, profile, Limits(), "killed")
change = {"metadata": {"annotations": {"holdfast.dev/tried": "yes"}}}
session.runner.inject(RolloutFault(profile.cluster.namespace, "app", change, "an annotation", 600))
os._exit(0)
"""


class Team:
    """A namespace with a small website, and its profile."""

    def __init__(self, name: str, image: str, folder: Path, run: Run) -> None:
        self.name, self.image, self._folder, self._run = name, image, folder, run

    def profile(self, image: str = "") -> str:
        """Write the team's profile and return its path."""
        profile = {
            "promises": ["web"],
            "web": {"site": {"url": "http://app:8000", "workloads": ["app"]}},
            "cluster": {"namespace": self.name},
            "workloads": {"app": {"deployment": "app", "replicas": 2}},
            "observer": {"image": image or self.image},
        }
        (file := self._folder / f"{self.name}.yaml").write_text(yaml.safe_dump(profile))
        return str(file)

    def holdfast(self, *words: str, image: str = "", kubeconfig: Path | None = None) -> CommandOutcome:
        """Run holdfast with the team's profile, treating the cluster as an existing one."""
        env = {"HOLDFAST_PLATFORM": "existing", "HOLDFAST_KUBECONFIG": str(kubeconfig or state_dir() / "kubeconfig")}
        return self._run(HOLDFAST, "--profile", self.profile(image), *words, env=env)

    def observer(self, cluster: Cluster) -> Observer:
        """Install the team's observer and return it."""
        made = ClusterObserver(cluster, "test", [load_profile(self.profile())])
        made.ensure(ObserverSection(image=self.image), SOON_S)
        return made


@pytest.fixture(scope="module")
def cluster() -> Cluster:
    return accounts.administrator()


@pytest.fixture(scope="module")
def teams(cluster: Cluster, run: Run, tmp_path_factory: pytest.TempPathFactory) -> Iterator[list[Team]]:
    """Create two teams. The second uses the image's fully qualified name, so it gets a separate observer."""
    container = {"name": "app", "image": OWN_IMAGE, "command": ["python3", "-m", "http.server"]}
    pod = {
        "metadata": {"labels": {"app": "app"}},
        "spec": {"containers": [container], "terminationGracePeriodSeconds": 0},
    }
    spec = {"replicas": 2, "selector": {"matchLabels": {"app": "app"}}, "template": pod}
    for name in (ONE, TWO):
        metadata = {"name": name, "labels": {"holdfast.dev/faults": "allowed"}}
        cluster.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata})
        cluster.apply({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "app"}, "spec": spec}, name)
        service = {"selector": {"app": "app"}, "ports": [{"port": 8000}]}
        cluster.apply({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "app"}, "spec": service}, name)
    assert within(SOON_S, lambda: all(sum(map(is_ready, cluster.list("pods", name))) == 2 for name in (ONE, TWO)))
    folder, history = tmp_path_factory.mktemp("teams"), fault_log.entries(cluster)
    made = [Team(ONE, OWN_IMAGE, folder, run), Team(TWO, "localhost/holdfast/observer:2", folder, run)]
    yield made
    run(HOLDFAST, "--profile", ",".join(team.profile() for team in made), "uninstall")
    for team in made:
        cluster.delete("namespaces", team.name)
    if history and fault_log.entries(cluster) is None:  # later runs would take the restarts of earlier ones for crashes
        ensure_namespace(cluster)
        body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": fault_log.CONFIG_MAP}, "data": history}
        cluster.create("configmaps", body, NAMESPACE)


def pods_of(cluster: Cluster, image: str, role: str = "observer") -> dict[str, dict]:
    """Return holdfast's pods with this role and image by UID, except terminating ones."""
    found = cluster.list("pods", NAMESPACE, f"holdfast.dev/role={role},{INSTANCE}")
    staying = [pod for pod in found if "deletionTimestamp" not in pod["metadata"]]
    return {pod["metadata"]["uid"]: pod for pod in staying if pod["spec"]["containers"][0]["image"] == image}


def everything(cluster: Cluster) -> list[str]:
    """Every object of any kind that has the project's name in its name, namespace or labels."""
    kinds = [*cluster.namespaced_kinds(), "namespaces", *RBAC_KINDS[2:]]
    objects = [
        (kind, item["metadata"]) for kind in kinds if not kind.endswith("/events") for item in cluster.list(kind)
    ]
    return [
        f"{kind} {item.get('namespace', '')}/{item['name']}"
        for kind, item in objects
        if NAMESPACE in (item["name"], item.get("namespace"))
        or item["name"].startswith(("holdfast-janitor", "holdfast-suite", "holdfast-uncordon", "holdfast-strangers"))
        or {"holdfast.dev/role", "holdfast.dev/run", INSTANCE} & {*item.get("labels", {})}
    ]


@pytest.mark.every_time
def test_a_pod_without_the_token_gets_401(cluster: Cluster, teams: list[Team]) -> None:
    assert teams[0].observer(cluster).ask_dns("localhost")
    address = next(iter(pods_of(cluster, OWN_IMAGE).values()))["status"]["podIP"]
    asking = (
        f"import http.client as c; line = c.HTTPConnection('{address}', 8088);"
        f"line.request('POST', '/ask', {json.dumps({'kind': 'dns', 'host': 'localhost'})!r});"
        "print(line.getresponse().status)"
    )
    stranger = cluster.list("pods", TWO)[0]["metadata"]["name"]
    assert cluster.exec(TWO, stranger, ["python3", "-c", asking], within=30).stdout.strip() == "401"


@pytest.mark.every_time
def test_another_image_and_a_failed_installation_leave_a_working_observer(cluster: Cluster, teams: list[Team]) -> None:
    first = teams[0].observer(cluster)
    before = pods_of(cluster, OWN_IMAGE).keys()
    assert teams[1].observer(cluster).ask_dns("localhost")
    theirs, workloads = (
        pods_of(cluster, teams[1].image).keys(),
        len(installed_versions(cluster, "daemonsets", "observer")),
    )
    checked = teams[0].holdfast("profile", "check", image=NO_IMAGE)
    assert f"of them will pull {NO_IMAGE}" in checked.text
    assert len(installed_versions(cluster, "daemonsets", "observer")) == workloads
    assert within(SOON_S, lambda: not pods_of(cluster, NO_IMAGE))
    assert (pods_of(cluster, OWN_IMAGE).keys(), pods_of(cluster, teams[1].image).keys()) == (before, theirs)
    assert first.ask_dns("localhost")


def test_the_observer_requires_a_token_even_if_the_account_may_not_read_secrets(
    cluster: Cluster, teams: list[Team], tmp_path: Path
) -> None:
    """It has in the namespace holdfast what `holdfast rights look` of release 16cc32e4 has granted there."""
    bodies = list(yaml.safe_load_all(teams[0].holdfast("rights", "look").text.partition("---\n")[2]))
    for role in (body for body in bodies if body["kind"] == "Role" and body["metadata"]["namespace"] == NAMESPACE):
        role["rules"] = [
            {"apiGroups": ["", "apps"], "resources": ["configmaps", "daemonsets"], "verbs": ["get", "create", "patch"]},
            {"apiGroups": ["", "coordination.k8s.io"], "resources": ["pods", "leases", "events"], "verbs": ["list"]},
            {"apiGroups": [""], "resources": ["pods/proxy"], "verbs": ["get", "create", "delete"]},
        ]
    accounts.grant(yaml.safe_dump_all(bodies))
    kubeconfig = accounts.kubeconfig_of(f"{NAMESPACE}:suite", tmp_path)
    account = Cluster.connect(kubeconfig, None)
    assert not account.allowed("get", "secrets", NAMESPACE)
    before = pods_of(cluster, OWN_IMAGE)
    assert teams[0].observer(account).ask_dns("localhost")
    new = [pod["metadata"]["name"] for uid, pod in pods_of(cluster, OWN_IMAGE).items() if uid not in before]
    assert {cluster.proxy(NAMESPACE, name, 8088, "GET", "clock")[0] for name in new} == {401}
    ran = teams[0].holdfast("uninstall", kubeconfig=kubeconfig)
    assert ran.code == ExitCode.MISSING_RIGHT
    assert f"kubectl -n holdfast delete daemonsets {new[0].rpartition('-')[0]} " in ran.text
    assert within(SOON_S, lambda: not {*new} & {pod["metadata"]["name"] for pod in cluster.list("pods", NAMESPACE)})


def test_an_evicted_janitor_does_not_return_to_a_cordoned_node(cluster: Cluster, teams: list[Team]) -> None:
    image = teams[1].image
    janitor.ensure(cluster, ObserverSection(image=image), TWO, SOON_S)
    ((uid, pod),) = pods_of(cluster, image, "janitor").items()
    node = pod["spec"]["nodeName"]
    cluster.patch("nodes", node, {"spec": {"unschedulable": True}})
    try:
        cluster.evict(pod["metadata"]["name"], NAMESPACE)
        assert within(
            SOON_S,
            lambda: any(
                is_ready(replacement) for key, replacement in pods_of(cluster, image, "janitor").items() if key != uid
            ),
        )
        assert node not in {
            replacement["spec"]["nodeName"] for replacement in pods_of(cluster, image, "janitor").values()
        }
    finally:
        cluster.patch("nodes", node, {"spec": {"unschedulable": None}})


def test_uninstall_reverts_its_own_fault_and_leaves_what_anothers_run_needs(
    cluster: Cluster, teams: list[Team]
) -> None:
    first, second = teams
    first.observer(cluster)
    template = cluster.get("deployments", "app", ONE)["spec"]["template"]
    subprocess.run([sys.executable, "-c", KILLED, first.profile()], check=True, timeout=2 * SOON_S)
    assert cluster.get("deployments", "app", ONE)["spec"]["template"] != template
    presence.begin(cluster, "other", [TWO])
    try:
        theirs, janitors = second.observer(cluster), pods_of(cluster, OWN_IMAGE, "janitor").keys()
        assert "would revert" in first.holdfast("uninstall", "--dry-run").text
        ran = first.holdfast("uninstall")
        assert theirs.ask_dns("localhost")
    finally:
        presence.end()
    assert ran.code == ExitCode.OK
    assert "because the run other is active" in ran.text
    assert (cluster.get("deployments", "app", ONE)["spec"]["template"], intents.read_all(cluster)) == (template, [])
    assert cluster.list("roles", ONE) == cluster.list("leases", NAMESPACE) == []
    assert pods_of(cluster, OWN_IMAGE, "janitor").keys() == janitors


@pytest.mark.every_time
def test_the_last_uninstall_leaves_no_object_of_ours(
    cluster: Cluster, teams: list[Team], run: Run, tmp_path: Path
) -> None:
    first, second = teams
    accounts.grant(second.holdfast("rights").text.partition("---\n")[2])
    janitor.ensure(cluster, ObserverSection(image=second.image), TWO, SOON_S, node_faults=True)
    staying = second.observer(cluster)
    found = OtherTeams.find_except(cluster, [TWO])  # the systems of the tests before this one, too
    others = [
        Team(name, OWN_IMAGE, tmp_path, run).profile() for name in {first.name, *found.current, *found.unregistered}
    ]
    ran = run(HOLDFAST, "--profile", ",".join(others), "uninstall")
    assert (ran.code, f"because it is used for the namespace {TWO}" in ran.text) == (ExitCode.OK, True)
    assert staying.ask_dns("localhost")

    cluster.create("secrets", {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "pull"}}, NAMESPACE)
    output = second.holdfast("uninstall").text
    assert "because it contains objects that holdfast did not create: secrets/pull\n" in output
    left = {name.rpartition("/")[2] for name in everything(cluster)}
    assert left == {NAMESPACE, "pull", "default", "kube-root-ca.crt"}
    cluster.delete("secrets", "pull", NAMESPACE)
    assert (second.holdfast("uninstall").code, everything(cluster)) == (ExitCode.OK, [])
    again = second.holdfast("uninstall")
    assert (again.code, again.text.splitlines()[-1]) == (ExitCode.OK, "There was nothing to remove.")
