"""`holdfast uninstall`: what goes, what stays for others, and what it says."""

from __future__ import annotations

import copy
import json
import threading
from datetime import timedelta
from unittest import mock

import pytest
import yaml

from holdfast.base.errors import ExitCode, Refusal
from holdfast.clusters.existing import ExistingProvider
from holdfast.commands.uninstall import data, team_objects
from holdfast.commands.uninstall.command import uninstall
from holdfast.commands.uninstall.removal import Uninstaller
from holdfast.commands.uninstall.runs import ClusterRuns
from holdfast.faults import intents, janitor
from holdfast.faults.intents import ByItself, ByJob, ByPlatform, InContainer, Intent
from holdfast.observer import agents, presence
from holdfast.observer.install import MANAGED, NAMESPACE, USER_ANNOTATION_PREFIX
from holdfast.profiles import Profile
from holdfast.profiles.observer import ObserverSection
from holdfast.profiles.workload import WorkloadSection
from holdfast.runner import rbac
from support.tests.fakes.nodes_fake import Nodes
from support.tests.observer.test_installation import EARLIER_LOOK, GOOD, NEVER, OTHER, another_run, install, team

UNLABELLED = {"managedFields": [{"manager": "holdfast"}]}  # as earlier releases have left some objects


@pytest.fixture
def api() -> Nodes:
    return Nodes(6)


def equipped(api: Nodes, name: str, node: str, image: str = GOOD) -> Profile:
    """A team that has been given its rights, and has run faults."""
    profile = team(api, name, node)
    for body in yaml.load_all(rbac.manifest([(profile, ["look", "faults"])]), yaml.CSafeLoader):
        api.cluster().apply(body)
    install(api, profile, image)
    janitor.ensure(api.cluster(), ObserverSection(image=image), name, NEVER, node_faults=True)
    api.put("configmaps", "faults-of-late", NAMESPACE, metadata=UNLABELLED)
    return profile


def earlier(api: Nodes, *homes: str) -> None:
    """What release 16cc32e4 leaves after runs in these namespaces, behind an ingress controller."""
    api.put("namespaces", NAMESPACE, metadata={"labels": dict(MANAGED)})
    api.put("namespaces", "ingress")
    for kind, name in [("configmaps", "observer-agent"), ("configmaps", "janitor-agent")]:
        api.put(kind, name, NAMESPACE, metadata=UNLABELLED)
    api.put("serviceaccounts", "janitor", NAMESPACE)
    for kind in ("roles", "rolebindings"):
        api.put(kind, "janitor", NAMESPACE, metadata=UNLABELLED)
    nowhere = {"matchFields": [{"values": ["n000"]}]}
    affinity = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [nowhere]}}}
    for kind, name, more in [("daemonsets", "observer", {}), ("deployments", "janitor", {"replicas": 1})]:
        labels = {"holdfast.dev/role": name, **MANAGED}
        template = {"metadata": {"labels": labels}, "spec": {"containers": [{"image": GOOD}], "affinity": affinity}}
        api.put(kind, name, NAMESPACE, metadata={"labels": dict(MANAGED)}, spec={"template": template, **more})
    api.control()
    for place in (*homes, NAMESPACE, "ingress", None):
        rules = [{"resources": ["pods"] if place == "ingress" else ["pods", "secrets"]}]
        for kind in ("roles", "rolebindings") if place else ("clusterroles", "clusterrolebindings"):
            api.put(kind, "holdfast-suite", place, metadata={"labels": dict(MANAGED)}, rules=rules)


def run(api: Nodes, *profiles: Profile, dry_run: bool = False) -> tuple[int, str]:
    said: list[str] = []
    code = uninstall(Uninstaller(api.cluster(), said.append, dry_run), ExistingProvider([], ""), profiles)
    return code, "\n".join(said)


def ours(api: Nodes) -> set[str]:
    return {f"{where}/{name}" for where, name in api.objects if "holdfast" in f"{where}/{name}"}


def lease(api: Nodes, name: str, *homes: str, silent: float = 0) -> None:
    metadata = {
        "labels": {"holdfast.dev/run-lease": "true"},
        "annotations": {f"{USER_ANNOTATION_PREFIX}{home}": "" for home in homes},
    }
    renewed = (api.now() - timedelta(seconds=silent)).isoformat()
    api.put("leases", f"run-{name}", NAMESPACE, metadata=metadata, spec={"renewTime": renewed})


def fault(api: Nodes, of: str, target: str, *remedies: intents.Remedy) -> str:
    intents.write(api.cluster(), made := Intent(f"intent-{of}-1", of, "frozen", target, "", 60, remedies))
    return made.name


def test_the_last_team_removes_everything_and_a_second_call_is_harmless(api: Nodes) -> None:
    shop, blog = equipped(api, "shop", "n004"), equipped(api, "blog", "n005")
    staying = {node: pod for node, pod in api.agents().items() if node != "n004"}
    code, said = run(api, shop)
    assert (code, api.agents(), len(api.all("deployments"))) == (ExitCode.OK, staying, 1)
    assert "removed: Role shop/holdfast-janitor" in said
    assert "stays: the namespace holdfast with its shared objects, because it is used for the namespace blog" in said
    assert not [path for path in ours(api) if "shop" in path]
    assert "shop" not in json.dumps([api.all("daemonsets"), api.all("deployments")])
    code, said = run(api, blog)
    assert (code, ours(api)) == (ExitCode.OK, set())
    assert "removed: Namespace holdfast" in said
    assert run(api, blog) == (ExitCode.OK, "There was nothing to remove.")
    assert ours(api) == set()


def test_a_dry_run_changes_nothing_and_names_the_same(api: Nodes) -> None:
    shop = equipped(api, "shop", "n004")
    fault(api, "a", "shop/db-0", ByItself("it is replaced"))
    before = copy.deepcopy(api.objects)
    _, foretold = run(api, shop, dry_run=True)
    assert api.objects == before
    assert "would revert: frozen at shop/db-0" in foretold
    _, said = run(api, shop)
    would = {line.partition(": ")[2] for line in foretold.splitlines() if line.startswith("would remove")}
    assert would == {line.partition(": ")[2] for line in said.splitlines() if line.startswith("removed")}


def test_a_team_whose_namespace_is_gone_keeps_nothing(api: Nodes) -> None:
    shop, _ = equipped(api, "shop", "n004"), equipped(api, "blog", "n005", OTHER)
    api.cluster().delete("namespaces", "blog")
    run(api, shop)
    assert ours(api) == set()


@pytest.mark.parametrize("kind", ["harmless", "with faults", "dead, with a fault"])
def test_nothing_shared_is_removed_during_another_teams_run(api: Nodes, kind: str) -> None:
    shop, _ = equipped(api, "shop", "n004"), team(api, "blog")
    if kind == "with faults":
        lease(api, "other", "blog")
    if kind == "dead, with a fault":
        fault(api, "other", "blog/db-0", InContainer("blog", "db-0", "uid", "db", ["kill"]))
    with another_run(api, "blog") if kind == "harmless" else mock.MagicMock():
        before = api.all("pods")
        code, said = run(api, shop)
    assert code == ExitCode.OK
    assert "run other is" in said
    assert len(api.all("deployments")) == 1
    assert api.all("pods") == before if kind == "harmless" else not api.agents()
    assert "holdfast-janitor" in api.all("clusterroles", None)
    assert "holdfast.dev/halted" not in json.dumps(api.all("leases"))
    assert len(intents.read_all(api.cluster())) == (kind == "dead, with a fault")
    assert not api.all("roles", "shop")


def test_a_run_that_begins_meanwhile_waits_and_then_installs_anew(api: Nodes, monkeypatch: pytest.MonkeyPatch) -> None:
    shop, blog = equipped(api, "shop", "n004"), team(api, "blog", "n005")
    monkeypatch.setattr(presence, "_REMOVAL_S", 0.0)
    tried = []

    def begin(method: str, path: str) -> None:
        if method == "DELETE" and "/daemonsets/" in path:
            api.before = lambda *_: None
            with pytest.raises(Exception, match="`holdfast uninstall` is running") as waited:
                install(api, blog)
            tried.append(waited)

    api.before = begin
    run(api, shop)
    assert tried
    assert install(api, blog).nodes() == ["n000", "n001", "n005"]


def test_its_own_faults_are_reverted_and_its_dead_runs_leave_no_trace(api: Nodes) -> None:
    shop, _ = equipped(api, "shop", "n004"), equipped(api, "blog", "n005")
    lease(api, "dead", "shop", silent=60)
    for name in ("dead", "other"):
        api.put("jobs", f"load-{name}", NAMESPACE, metadata={"labels": {intents.RUN: name}})
    api.put("jobs", "agent", NAMESPACE)
    fault(api, "dead", "the calls to the bank", ByJob(NAMESPACE, "agent"))
    theirs = fault(api, "other", "blog/db-0", ByItself(""))
    run(api, shop)
    assert [intent.name for intent in intents.read_all(api.cluster())] == [theirs]
    assert (list(api.all("jobs")), api.all("leases")) == (["load-other"], {})
    assert [path for path, _ in api.posts if path.endswith("/stop")], "its probes are stopped"


@pytest.mark.parametrize(
    ("target", "remedy", "is_own"),
    [
        ("db-0", InContainer("shop", "db-0", "", "db", []), True),
        ("shop/db-0", InContainer("blog", "db-0", "", "db", []), False),
        ("node n1 with shop/db-0", ByJob(NAMESPACE, "uncordon"), True),
        ("shop (600 requests in 60 s)", ByJob(NAMESPACE, "load"), True),
        ("my-shop/db-0 (graceful)", ByItself(""), False),
        ("node n1", ByPlatform("power_on", "n1"), False),
    ],
)
def test_a_legacy_fault_is_attributed_by_its_target(
    api: Nodes, target: str, remedy: intents.Remedy, is_own: bool
) -> None:
    api.put("namespaces", NAMESPACE, metadata={"labels": dict(MANAGED)})
    fault(api, "a", target, remedy)
    assert bool(ClusterRuns.read(api.cluster(), ["shop"]).own_faults) is is_own


def test_nothing_is_removed_while_a_fault_cannot_be_reverted(api: Nodes) -> None:
    shop = equipped(api, "shop", "n004")
    fault(api, "a", "shop/db-0", InContainer("shop", "db-0", "", "db", ["rm", "ballast"]))
    before = ours(api)
    with pytest.raises(Refusal, match="could not be reverted"):
        run(api, shop)
    assert ours(api) == before


def test_its_own_run_is_halted_and_waited_for(api: Nodes, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(team_objects, "_HALTED_S", 0.0)
    shop = equipped(api, "shop", "n004")
    lease(api, "mine", "shop")
    before = ours(api)
    with pytest.raises(Refusal, match="run mine is still active") as refused:
        run(api, shop)
    assert (refused.value.exit_code, ours(api)) == (ExitCode.CONFLICT, before)
    assert "holdfast.dev/halted" in api.all("leases")["run-mine"]["metadata"]["annotations"]


def test_a_run_that_begins_while_a_killed_one_is_waited_for_keeps_its_fault(api: Nodes, monkeypatch) -> None:
    shop = equipped(api, "shop", "n004")
    lease(api, "killed", "shop")

    def retry(_: float) -> None:
        lease(api, "killed", "shop", silent=60)
        lease(api, "retry", "shop")
        fault(api, "retry", "shop/db-0", ByItself("it is replaced"))

    monkeypatch.setattr(team_objects, "SYSTEM_CLOCK", mock.Mock(sleep=retry))
    with pytest.raises(Refusal, match="run retry is still active"):
        run(api, shop)
    assert [intent.run for intent in intents.read_all(api.cluster())] == ["retry"]


def test_a_janitor_is_removed_if_another_teams_harmless_run_does_not_need_it(api: Nodes) -> None:
    team(api, "blog")
    api.put("namespaces", NAMESPACE, metadata={"labels": dict(MANAGED)})
    with another_run(api, "blog"):
        run(api, equipped(api, "shop", "n004"))
    assert api.all("deployments") == {}


def test_the_privileged_opt_in_is_reported_when_only_other_teams_remain(api: Nodes) -> None:
    shop, _ = equipped(api, "shop", "n004"), equipped(api, "blog", "n005")
    api.all("namespaces", None)[NAMESPACE]["metadata"]["labels"]["pod-security.kubernetes.io/enforce"] = "privileged"
    assert "The namespace still admits privileged pods" in run(api, shop)[1]


def test_unreachable_data_of_a_killed_run_fails_the_uninstall(api: Nodes) -> None:
    team(api, "shop")
    api.put("namespaces", NAMESPACE, metadata={"labels": dict(MANAGED)})
    lease(api, "dead", "shop", silent=60)
    stores = {"promises": ["redis"], "cluster": {"namespace": "shop"}, "redis": {"cache": {"statefulset": "cache"}}}
    code, said = run(api, Profile.model_validate(stores))
    assert (code, "holdfast profile check" in said) == (ExitCode.PLATFORM_FAILED, True)


def test_an_account_for_faults_without_nodes_gets_its_janitor_where_nodes_could_fail(api: Nodes) -> None:
    team(api, "shop")
    api.forbidden |= {("list", "clusterroles")}
    assert janitor.ensure(api.cluster(), ObserverSection(image=GOOD), "shop", NEVER, node_faults=True) in api.all(
        "deployments"
    )


def test_a_live_run_of_an_earlier_release_keeps_the_roles_that_it_may_need(api: Nodes) -> None:
    shop = equipped(api, "shop", "n004")
    lease(api, "whose")
    assert run(api, shop)[0] == ExitCode.CONFLICT
    assert "holdfast-janitor" in api.all("roles", "shop")


def test_a_foreign_object_keeps_the_namespace(api: Nodes) -> None:
    shop = equipped(api, "shop", "n004")
    for kind, name in [("secrets", "pull"), ("serviceaccounts", "default"), ("events", "observer.1")]:
        api.put(kind, name, NAMESPACE)
    code, said = run(api, shop)
    assert code == ExitCode.OK
    assert (
        "stays: the namespace holdfast, because it contains objects that holdfast did not create: secrets/pull"
        in said.splitlines()
    )
    assert {path.rpartition("/")[2] for path in ours(api)} == {"holdfast", "pull", "default", "observer.1"}


def test_legacy_objects_are_removed_with_their_last_team(api: Nodes) -> None:
    shop, blog = team(api, "shop"), team(api, "blog")
    earlier(api, "shop", "blog")
    assert "without a token" in agents.unversioned_observer_warnings(api.cluster())[0]
    assert "observer of an earlier release, which is open to every pod, because it is used" in run(api, shop)[1]
    api.probing = 1
    assert "because a run of an earlier release is probing" in run(api, blog)[1]
    api.probing = 0
    assert run(api, blog)[0] == ExitCode.OK
    assert (ours(api), agents.unversioned_observer_warnings(api.cluster())) == (set(), [])


def test_the_open_observer_goes_when_all_other_teams_have_upgraded(api: Nodes) -> None:
    equipped(api, "blog", "n005")
    earlier(api, "shop", "blog")
    shop = team(api, "shop")
    run(api, shop)
    assert not agents.unversioned_observer_warnings(api.cluster())
    assert (len(api.all("deployments")), "janitor" in api.all("serviceaccounts")) == (1, True)


def test_an_account_is_told_what_an_administrator_has_to_remove(api: Nodes) -> None:
    api.put("namespaces", NAMESPACE, metadata={"labels": dict(MANAGED)})
    api.forbidden |= EARLIER_LOOK | {("list", "rolebindings"), ("list", "deployments")}
    api.forbidden |= {("deletecollection", kind) for kind in team_objects.RBAC_KINDS}
    install(api, shop := team(api, "shop", "n004"))
    (name,) = api.all("daemonsets")
    code, said = run(api, shop)
    assert (code, api.agents()) == (ExitCode.MISSING_RIGHT, {})
    assert f"  kubectl -n holdfast delete daemonsets {name} --ignore-not-found" in said.splitlines()
    assert "because this account cannot see whether other teams use it" in said
    api.forbidden.clear()
    assert (run(api, shop)[0], ours(api)) == (ExitCode.OK, set())


def test_a_read_only_account_leaves_the_janitor_alone(api: Nodes) -> None:
    shop = equipped(api, "shop", "n004")
    api.forbidden |= {(verb, "deployments") for verb in ("patch", "delete")} | {("list", "rolebindings")}
    code, said = run(api, shop)
    assert (code, api.agents(), len(api.all("pods"))) == (ExitCode.MISSING_RIGHT, {}, 1)
    assert "because this account may not change it" in said


def test_another_cluster_than_the_profiles_is_left_alone(api: Nodes) -> None:
    shop = equipped(api, "shop", "n004")
    api.put("namespaces", "kube-system")
    api.mutating.clear()
    with pytest.raises(Refusal, match="not the cluster that the profile was written for"):
        run(api, shop.model_copy(update={"cluster": shop.cluster.model_copy(update={"fingerprint": "elsewhere"})}))
    assert api.mutating == []


def test_the_account_that_lifts_a_cordon_stays_until_its_pod_has_ended(
    api: Nodes, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(team_objects, "_STOPPING_S", 0.0)
    shop = equipped(api, "shop", "n004")
    lease(api, "dead", "shop", silent=60)
    fault(api, "dead", "node n004 with shop/db-0", ByJob(NAMESPACE, "uncordon-1"))
    for kind in ("jobs", "pods"):
        api.put(kind, "uncordon-1", NAMESPACE, metadata={"labels": {"holdfast.dev/role": "fault", intents.RUN: "dead"}})
    api.put("serviceaccounts", "uncordon", NAMESPACE, metadata={"labels": dict(MANAGED)})
    with pytest.raises(Refusal, match="holdfast/uncordon-1 has not reverted its fault"):
        run(api, shop)
    assert (api.all("jobs"), "uncordon" in api.all("serviceaccounts")) == ({}, True)
    api.drop("pods", "uncordon-1", NAMESPACE)
    assert (run(api, shop)[0], ours(api)) == (ExitCode.OK, set())


def test_of_the_last_two_teams_that_uninstall_at_once_one_removes_what_they_share(api: Nodes) -> None:
    shop, blog = equipped(api, "shop", "n004"), equipped(api, "blog", "n005")
    second, writes = threading.Thread(target=run, args=(api, blog)), threading.Semaphore(0)
    turn, send = threading.RLock(), api.send

    def one_at_a_time(method: str, path: str, *more: object) -> bytes:
        if threading.current_thread() is second and method == "PATCH" and path.endswith("/runs"):
            writes.release()
        elif method == "PATCH" and "/daemonsets/" in path and second.ident is None:
            second.start()
            assert all(writes.acquire(timeout=60) for _ in range(2)), "it has asked again, or has ended"
        with turn:
            return send(method, path, *more)

    api.send = one_at_a_time
    run(api, shop)
    second.join()
    assert ours(api) == set()


def test_default_and_owned_objects_do_not_keep_the_namespace(api: Nodes) -> None:
    shop = equipped(api, "shop", "n004")
    api.put("configmaps", "istio-ca-root-cert", NAMESPACE)
    api.put("serviceaccounts", "builder", NAMESPACE)
    for name, owner in [("builder-dockercfg-x", "ServiceAccount"), ("report", "DaemonSet")]:
        api.put("secrets", name, NAMESPACE, metadata={"ownerReferences": [{"kind": owner, "name": "its"}]})
    assert (run(api, shop)[0], ours(api)) == (ExitCode.OK, set())


def test_a_namespace_that_stays_and_admits_privileged_pods_is_named_as_such(api: Nodes) -> None:
    shop = equipped(api, "shop", "n004")
    api.put("secrets", "pull", NAMESPACE, metadata={"ownerReferences": [{"kind": "ClusterSecret", "name": "pull"}]})
    api.all("namespaces", None)[NAMESPACE]["metadata"]["labels"]["pod-security.kubernetes.io/enforce"] = "privileged"
    assert "kubectl label namespace holdfast pod-security.kubernetes.io/enforce-" in run(api, shop)[1]


def test_an_account_that_may_not_read_the_observers_token_is_told_what_stays(api: Nodes) -> None:
    shop = equipped(api, "shop", "n004")
    lease(api, "dead", "shop", silent=60)
    api.forbidden |= EARLIER_LOOK | {("list", "rolebindings")}
    code, said = run(api, shop)
    assert code == ExitCode.MISSING_RIGHT
    assert "Ask an administrator to run" in said


def test_no_table_is_dropped_under_a_harmless_run_of_an_earlier_release(
    api: Nodes, monkeypatch: pytest.MonkeyPatch
) -> None:
    team(api, "shop")
    earlier(api, "shop")
    api.probing = 1
    monkeypatch.setattr(data, "find_any_store", lambda *_: pytest.fail("the store was asked"))
    stores = {"promises": ["redis"], "cluster": {"namespace": "shop"}, "redis": {"cache": {"statefulset": "cache"}}}
    assert "table and keys, if there are any, because a run of an" in run(api, Profile.model_validate(stores))[1]


def test_in_another_teams_namespace_only_its_own_role_and_fault_are_removed(api: Nodes) -> None:
    equipped(api, "data", "node-2")
    proxy = WorkloadSection.model_validate({"deployment": "proxy", "namespace": "data"})
    guest = equipped(api, "shop", "node-1").model_copy(update={"workloads": {"proxy": proxy}})
    theirs = {name for name in ours(api) if "/data/" in name}
    janitor.grant_guest_role(api.cluster(), "shop", "data", ())
    lease(api, "dead", "shop", "data", silent=600)
    fault(api, "dead", "data/proxy-0", ByItself("it is replaced"))
    run(api, guest)
    assert {name for name in ours(api) if "/data/" in name} == theirs != set()
    assert not intents.read_all(api.cluster())
