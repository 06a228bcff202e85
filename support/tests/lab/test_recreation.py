"""The embedded cluster is recreated only if that destroys nothing of the user's."""

import json
from unittest.mock import MagicMock

import pytest

from holdfast.base.errors import ExitCode, Refusal
from holdfast.base.ownership import MANAGED
from holdfast.programs.commands import CommandFailed
from holdfast.runner.run_hooks import RunRequest
from holdfast_lab import hooks
from holdfast_lab.embedded.layout import Folders
from holdfast_lab.embedded.platform import EmbeddedProvider
from holdfast_lab.embedded.user_objects import describe_user_objects
from holdfast_lab.systems import LABEL, RESTORE_LABEL


def item(kind, name, namespace=None, labels=None):
    return {"kind": kind, "metadata": {"name": name, "namespace": namespace, "labels": labels}}


HOLDFASTS_OWN = [
    item("Namespace", "default"),
    item("Namespace", "kube-system"),
    item("DaemonSet", "coredns", "kube-system"),
    item("Namespace", "holdfast-strangers-1", labels=MANAGED),
    item("Namespace", "shop", labels={LABEL: "shop"}),
    item("Namespace", "shop-restore", labels={RESTORE_LABEL: "shop"}),
    item("Deployment", "django", "shop", {LABEL: "shop"}),
    item("Job", "migrate", "shop"),
]


@pytest.mark.parametrize(
    ("users_object", "description"),
    [
        (item("Namespace", "team", labels={"holdfast.dev/faults": "allowed"}), "the namespace team"),
        (item("PersistentVolumeClaim", "data", "default"), "the PersistentVolumeClaim default/data"),
        (item("StatefulSet", "search", "shop"), "the StatefulSet shop/search"),
        (item("Deployment", "viewer", "shop-restore"), "the Deployment shop-restore/viewer"),
    ],
)
def test_only_the_users_objects_are_named(users_object, description):
    assert describe_user_objects([*HOLDFASTS_OWN, users_object]) == [description]


def test_the_unlabelled_workloads_of_an_early_release_are_not_the_users():
    items = [item("Namespace", "shop", labels={LABEL: "shop"}), item("Deployment", "django", "shop")]
    assert describe_user_objects(items) == []


@pytest.fixture(autouse=True)
def _host_untouched(monkeypatch):
    monkeypatch.setattr("holdfast_lab.embedded.platform.network", MagicMock())
    monkeypatch.setattr("holdfast_lab.embedded.platform.images", MagicMock())
    monkeypatch.setattr("holdfast_lab.embedded.nodes.NodeContainers.running", lambda _: [])


def provider_with(folder, items, digest="outdated"):
    """Return the provider of a three-node cluster that has these objects, and was created with this digest."""
    provider = EmbeddedProvider(Folders(folder, folder), MagicMock())
    provider.folders.cluster_file.write_text(json.dumps({"nodes": 3, "made_of": digest, "complete": True}))
    provider._cluster_digest = lambda _: "current"
    provider.cluster, provider._remove, provider._start_nodes = MagicMock(), MagicMock(), MagicMock()
    provider._record_downtime = MagicMock()
    provider.cluster().containers = provider._containers()
    provider.cluster().kubectl.return_value = json.dumps({"items": items})
    return provider


@pytest.mark.parametrize(("digest", "nodes", "remedy"), [("outdated", 3, "holdfast down"), ("current", 1, "--nodes 3")])
def test_a_cluster_with_a_users_namespace_stays(tmp_path, digest, nodes, remedy):
    provider = provider_with(tmp_path, [item("Namespace", "team")], digest)
    with pytest.raises(Refusal, match=f"the namespace team.*{remedy}") as raised:
        provider._clear_if_outdated(nodes, MagicMock())
    assert raised.value.exit_code == ExitCode.IN_THE_WAY
    provider._remove.assert_not_called()


@pytest.mark.parametrize("is_running", [True, False])
def test_a_cluster_with_only_examples_is_recreated(tmp_path, is_running):
    provider = provider_with(tmp_path, HOLDFASTS_OWN)
    provider.cluster().api_is_ready.return_value = is_running
    provider._clear_if_outdated(3, MagicMock())
    assert provider._start_nodes.called != is_running
    assert provider._record_downtime.called != is_running
    provider._remove.assert_called_once()


def test_a_cluster_that_cannot_be_read_stays(tmp_path):
    provider = provider_with(tmp_path, [])
    provider.cluster().kubectl.side_effect = CommandFailed(["kubectl"], 1, "connection refused")
    with pytest.raises(Refusal, match="could not check"):
        provider._clear_if_outdated(3, MagicMock())
    provider._remove.assert_not_called()


@pytest.mark.parametrize(("requested", "existing", "expected"), [(None, 1, 1), (None, 0, 3), (3, 1, 3)])
def test_a_request_without_a_node_count_keeps_the_size_of_the_cluster(monkeypatch, requested, existing, expected):
    monkeypatch.setattr(hooks, "bring_up", MagicMock())
    monkeypatch.setattr(hooks, "reservation", MagicMock())
    platform = MagicMock()
    platform.nodes.return_value = [MagicMock()] * existing
    with hooks.LabHooks(platform).prepared(MagicMock(), RunRequest("run", [], requested, set()), MagicMock()):
        assert hooks.bring_up.up.call_args.args[1] == expected
