"""A team's Kubernetes objects stay as they are, also if they have the names that holdfast uses."""

import copy

import pytest

from holdfast.base.ownership import MANAGED_SELECTOR, NotOwned
from holdfast.clusters import fault_log
from holdfast.commands.uninstall.removal import Uninstaller
from holdfast.faults import drain, janitor
from holdfast.faults.intents import ByRemoval
from holdfast.kube.owned import apply_owned
from holdfast.observer.install import NAMESPACE, ensure_namespace
from holdfast.observer.leftovers import ConfigMapBook, Leftover, LeftoverTracker
from holdfast.observer.presence import Presence
from holdfast.profiles.observer import ObserverSection
from support.tests.fakes.nodes_fake import Nodes
from support.tests.observer.test_installation import GOOD, NEVER, team
from support.tests.runner.test_uninstall import equipped, run

COPY = ByRemoval("shop", [], derived=True)


@pytest.fixture
def api():
    api = Nodes(6)
    ensure_namespace(api.cluster())
    return api


def put_teams(api, kind, name, namespace):
    """Create a team's object, and return a copy of it."""
    metadata = {"labels": {"app.kubernetes.io/managed-by": "Helm"}, "managedFields": [{"manager": "helm"}]}
    return copy.deepcopy(api.put(kind, name, namespace, metadata=metadata, spec={"replicas": 0}))


def install_janitor(cluster):
    janitor.ensure(cluster, ObserverSection(image=GOOD), "shop", NEVER, node_faults=True)


def grant_uncordon(cluster):
    for body in drain.uncordon_account_manifests():
        apply_owned(cluster, body)


@pytest.mark.parametrize(
    ("kind", "name", "namespace", "action"),
    [
        ("roles", "holdfast-janitor", "shop", install_janitor),
        ("rolebindings", "holdfast-janitor", "shop", install_janitor),
        ("clusterroles", "holdfast-janitor", None, install_janitor),
        ("deployments", "{janitor}", NAMESPACE, install_janitor),
        ("configmaps", "{janitor}", NAMESPACE, install_janitor),
        ("clusterroles", "holdfast-uncordon", None, grant_uncordon),
        ("roles", "holdfast-janitor-copy", "shop", lambda cluster: janitor.grant_removal_role(cluster, COPY)),
        ("configmaps", "runs", NAMESPACE, lambda cluster: Presence(cluster, "r1").renew()),
        ("configmaps", "faults-of-late", NAMESPACE, lambda cluster: fault_log.log_fault(cluster, "a pod", 1)),
        (
            "configmaps",
            "leftovers-x",
            NAMESPACE,
            lambda cluster: LeftoverTracker(ConfigMapBook(cluster, "x"), "r1", Leftover("", "", "", "")),
        ),
    ],
)
def test_a_run_does_not_overwrite_a_teams_object(api, kind, name, namespace, action):
    team(api, "shop", "n004")
    name = name.format(janitor=janitor.WORKLOAD.name_for(ObserverSection(image=GOOD)))
    before = put_teams(api, kind, name, namespace)
    with pytest.raises(NotOwned, match=name):
        action(api.cluster())
    COPY.revoke_janitor_role(api.cluster())
    assert api.all(kind, namespace)[name] == before


@pytest.mark.parametrize(
    ("kind", "name", "namespace"),
    [
        ("roles", "holdfast-janitor", "shop"),
        ("rolebindings", "holdfast-suite", "shop"),
        ("clusterroles", "holdfast-uncordon", None),
        ("deployments", "janitor", NAMESPACE),
        ("daemonsets", "observer", NAMESPACE),
        ("serviceaccounts", "janitor", NAMESPACE),
        ("configmaps", "observer-agent", NAMESPACE),
        ("configmaps", "leftovers-shop", NAMESPACE),
    ],
)
def test_uninstall_leaves_a_teams_object(api, monkeypatch, kind, name, namespace):
    monkeypatch.setattr("holdfast.kube.Cluster.namespaced_kinds", lambda _: ["configmaps", kind])
    profile = team(api, "shop", "n004")
    before = put_teams(api, kind, name, namespace)
    run(api, profile)
    assert api.all(kind, namespace)[name] == before


def test_a_teams_namespace_is_used_but_neither_labelled_nor_deleted():
    api = Nodes(6)
    profile = team(api, "shop", "n004")
    before = put_teams(api, "namespaces", NAMESPACE, None)
    install_janitor(api.cluster())
    _, output = run(api, profile)
    assert "stays: the namespace holdfast, because nothing but its name" in output
    assert (api.all("namespaces", None)[NAMESPACE], api.all("deployments")) == (before, {})


def test_the_unmarked_service_account_of_an_earlier_release_is_used_and_removed(api):
    api.put("serviceaccounts", "janitor", NAMESPACE)
    _, output = run(api, equipped(api, "shop", "n004"))
    assert "removed: ServiceAccount holdfast/janitor" in output


def test_a_command_for_an_object_that_cannot_be_read_selects_by_the_mark(api):
    api.forbidden |= {("get", "roles"), ("patch", "roles")}
    removal = Uninstaller(api.cluster(), print, dry_run=False)
    assert not removal.delete("roles", "holdfast-janitor", "shop")
    assert f"-l {MANAGED_SELECTOR} --field-selector metadata.name=holdfast-janitor" in removal.admin_commands[0]
