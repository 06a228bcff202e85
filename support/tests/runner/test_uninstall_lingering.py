"""`holdfast uninstall` in a cluster that cannot delete a namespace just now."""

from __future__ import annotations

import pytest

from holdfast.base.errors import ExitCode
from holdfast.commands.uninstall import shared, stuck_namespace
from holdfast.commands.uninstall.removal import Uninstaller
from holdfast.kube.errors import ApiError, error_for
from holdfast.observer.install import MANAGED, NAMESPACE, ROLE
from support.tests.fakes.nodes_fake import Nodes
from support.tests.runner.test_uninstall import equipped, run

GOING = {"deletionTimestamp": "2026-01-01T00:00:00Z"}
HELD = [
    {"type": "NamespaceContentRemaining", "status": "False", "message": "All content successfully removed"},
    {"type": "NamespaceFinalizersRemaining", "status": "True", "message": "example.test/backup in 1 resource"},
]


def test_a_namespace_that_stays_terminating_is_a_failure_with_its_reason(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(shared, "_DELETION_TIMEOUT_S", 0.0)
    api = Nodes(6)
    shop = equipped(api, "shop", "n004")

    def hold(*_: str) -> None:
        if NAMESPACE not in api.all("namespaces", None):
            api.put("namespaces", NAMESPACE, metadata=GOING, status={"conditions": HELD})

    api.before = hold
    for code, said in (run(api, shop), run(api, shop)):
        assert code == ExitCode.PLATFORM_FAILED
        assert "still Terminating (example.test/backup in 1 resource)" in said.splitlines()[-1]


@pytest.mark.parametrize(
    ("error", "code", "why"),
    [
        (ApiError(503, "", "unavailable"), ExitCode.PLATFORM_FAILED, "APIService v1.down.test is not Available"),
        (error_for(403, "Forbidden", "no"), ExitCode.MISSING_RIGHT, "its contents could not all be listed"),
    ],
)
def test_a_namespace_whose_content_cannot_be_listed_is_kept(error: ApiError, code: ExitCode, why: str) -> None:
    api = Nodes(6)
    shop = equipped(api, "shop", "n004")
    for name, status in {"v1.apps": "True", "v1.down.test": "False"}.items():
        api.put("apiservices", name, status={"conditions": [{"type": "Available", "status": status}]})

    def fail(_: str, path: str) -> None:
        if path == "/apis":
            raise error

    api.before = fail
    ended, said = run(api, shop)
    assert (ended, why in said, NAMESPACE in api.all("namespaces", None)) == (code, True, True)


def test_only_deleted_observers_and_janitors_on_a_lost_node_are_forced_out() -> None:
    api = Nodes()
    api.node("lost", status={})
    pods = {
        "stranded": ("observer", "lost", GOING),
        "stopping": ("observer", "n000", GOING),
        "in-use": ("janitor", "lost", {}),
        "ends-a-fault": ("fault", "lost", GOING),
    }
    for name, (role, node, more) in pods.items():
        api.put("pods", name, NAMESPACE, metadata={"labels": {ROLE: role, **MANAGED}, **more}, spec={"nodeName": node})
    stuck_namespace.force_delete_stranded_pods(Uninstaller(api.cluster(), print, dry_run=False))
    assert pods.keys() - api.all("pods").keys() == {"stranded"}
