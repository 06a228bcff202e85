"""What the NetworkPolicy agent reads, when it applies its rules, and which pods it blocks when unsure."""

from __future__ import annotations

import io
import json
import os
from pathlib import Path
from typing import Any

import pytest

from holdfast_lab.embedded.layout import HERE as HERE_OF_NODES
from holdfast_lab.embedded.netpol import __main__, api, table
from holdfast_lab.embedded.netpol.__main__ import PolicyAgent
from holdfast_lab.embedded.netpol.api import ApiCache
from holdfast_lab.embedded.netpol.model import Port, read_pod
from holdfast_lab.embedded.netpol.node import Nft, PodAddresses

HTTP = Port("http", "TCP", 8080)


@pytest.mark.parametrize("change", [{"hostNetwork": True}, {"phase": "Succeeded"}, {"phase": "Failed"}])
def test_pods_that_policies_do_not_apply_to_are_ignored(change: Any) -> None:
    assert read_pod(body()) is not None
    assert read_pod(body(**change)) is None


def body(phase: str = "Running", uid: str = "u", labels: Any = None, **spec: Any) -> Any:
    ports = [{"name": "http", "containerPort": 8080}, {"containerPort": 1}]
    return {
        "metadata": {"namespace": "a", "name": "x", "uid": uid, "labels": labels or {}},
        "spec": {"nodeName": "n1", "containers": [{"ports": ports}], **spec},
        "status": {"phase": phase, "podIP": "fd00::1", "podIPs": [{"ip": "fd00::1"}, {"ip": "10.1.0.2"}]},
    }


def test_a_pod_is_parsed_with_its_ipv4_address_and_named_ports() -> None:
    read = read_pod(body())
    assert read
    assert (read.address, read.ports) == ("10.1.0.2", (HTTP,))


def test_a_static_pod_uses_the_kubelets_uid() -> None:
    static = body()
    static["metadata"]["annotations"] = {"kubernetes.io/config.hash": "local"}
    read = read_pod(static)
    assert read
    assert read.uid == "local"


def note(folder: Path, name: str, uid: str, address: str, interface: str = "eth0") -> None:
    content = {"ifName": interface, "cniArgs": [["K8S_POD_UID", uid]], "result": {"ips": [{"address": address}]}}
    (folder / name).write_text(json.dumps(content))


def test_pod_addresses_are_read_from_the_cni_results(tmp_path: Path) -> None:
    addresses = PodAddresses(tmp_path)
    note(tmp_path, "one", "u1", "10.1.0.2/24")
    note(tmp_path, "loop", "u1", "127.0.0.1/8", interface="lo")
    (tmp_path / "half").write_text('{"ifName": "et')
    assert addresses.read() == {"10.1.0.2": "u1"}
    note(tmp_path, "half", "u2", "10.1.0.3/24")
    (tmp_path / "one").unlink()
    assert addresses.read() == {"10.1.0.3": "u2"}
    assert PodAddresses(tmp_path / "none").read() == {}


def test_an_unchanged_folder_is_not_read_again_and_a_changed_one_is(tmp_path: Path) -> None:
    addresses = PodAddresses(tmp_path)
    note(tmp_path, "one", "u1", "10.1.0.2/24")
    os.utime(tmp_path, (1.0, 1.0))  # long ago
    assert addresses.read() == {"10.1.0.2": "u1"}
    note(tmp_path, "two", "u2", "10.1.0.3/24")
    os.utime(tmp_path, (1.0, 1.0))
    assert addresses.read() == {"10.1.0.2": "u1"}
    os.utime(tmp_path, (2.0, 2.0))
    assert addresses.read() == {"10.1.0.2": "u1", "10.1.0.3": "u2"}


def test_an_incomplete_cni_result_is_reread_even_if_the_folder_is_unchanged(
    tmp_path: Path,
) -> None:
    addresses = PodAddresses(tmp_path)
    (tmp_path / "half").write_text('{"ifName": "et')
    os.utime(tmp_path, (1.0, 1.0))
    assert addresses.read() == {}
    note(tmp_path, "half", "u1", "10.1.0.2/24")
    os.utime(tmp_path, (1.0, 1.0))
    assert addresses.read() == {"10.1.0.2": "u1"}


class FakeApi:
    """Gives prepared answers to the agent's questions, in order."""

    def __init__(self, *answers: list[Any]) -> None:
        self.answers = [b"".join(json.dumps(line).encode() + b"\n" for line in lines) for lines in answers]
        self.queries: list[dict[str, Any]] = []

    def __call__(self) -> FakeApi:
        return self

    def __enter__(self) -> FakeApi:
        return self

    def __exit__(self, *_: object) -> None:
        return None

    def get(self, _: str, query: dict[str, Any]) -> io.BytesIO:
        self.queries.append(query)
        return io.BytesIO(self.answers.pop(0))


def test_a_watch_resumes_from_the_last_version_until_it_expires(monkeypatch: pytest.MonkeyPatch) -> None:
    def event(kind: str, version: str, resource: Any) -> Any:
        return {
            "type": kind,
            "object": resource | {"metadata": resource.get("metadata", {}) | {"resourceVersion": version}},
        }

    api_server = FakeApi(
        [{"metadata": {"resourceVersion": "5"}, "items": [body(uid="u"), body(uid="v")]}],
        [event("ADDED", "6", body(uid="w")), event("DELETED", "7", body(uid="u")), event("BOOKMARK", "9", {})],
        [{"type": "ERROR", "object": {"code": 410}}],
    )
    monkeypatch.setattr(api, "ApiConnection", api_server)
    state = ApiCache()
    with pytest.raises(api.ResourceVersionExpired):
        api.ResourceWatcher("pods", state)._list_and_watch()
    assert set(state.cluster.pods) == {"v", "w"}
    assert [query.get("resourceVersion") for query in api_server.queries] == [None, "5", "9"]


class FakeNft(Nft):
    def __init__(self) -> None:
        super().__init__(())
        self.put_in: list[table.Ruleset] = []
        self.there = [table.base_table_marker()]

    def put(self, fences: table.Ruleset) -> None:
        self.put_in.append(fences)

    def chains(self) -> list[str]:
        return self.there


@pytest.fixture
def agent(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> tuple[PolicyAgent, ApiCache, FakeNft, Path]:
    monkeypatch.setattr(__main__, "READY", tmp_path.with_suffix(".ready"))
    state, nft = ApiCache(), FakeNft()
    return PolicyAgent("n1", state, PodAddresses(tmp_path), nft), state, nft, tmp_path


def told(state: ApiCache, *pods: Any, policies: Any = ()) -> None:
    state.replace("pods", list(pods))
    state.replace("namespaces", [{"metadata": {"name": "a"}}])
    state.replace("policies", list(policies))
    for kind in ("pods", "namespaces", "policies"):
        state.set_watch_status(kind, following=True)


def test_no_rules_are_applied_until_every_kind_has_been_listed(agent: Any) -> None:
    policy_agent, state, nft, _ = agent
    state.replace("pods", [body()])
    policy_agent.step(0.0)
    assert nft.put_in == []
    told(state, body())
    policy_agent.step(0.0)
    assert len(nft.put_in) == 1


def test_only_relevant_changes_are_applied(agent: Any) -> None:
    policy_agent, state, nft, folder = agent
    note(folder, "x", "u", "10.1.0.2/24")
    told(state, body())
    policy_agent.step(0.0)
    state.put("pods", body(), deleted=False)
    state.put("pods", body(uid="far", nodeName="n2"), deleted=False)
    policy_agent.step(1.0)
    assert len(nft.put_in) == 1
    policy = {"metadata": {"namespace": "a", "name": "p"}, "spec": {"podSelector": {"matchLabels": {"app": "y"}}}}
    state.put("policies", policy, deleted=False)
    state.put("pods", body(labels={"app": "y"}), deleted=False)
    policy_agent.step(1.1)
    assert nft.put_in[-1].receiving["10.1.0.2"].startswith("jump")
    state.put("policies", policy, deleted=True)
    policy_agent.step(1.2)
    assert nft.put_in[-1].receiving["10.1.0.2"] == "accept"


def test_a_deleted_table_is_recreated(agent: Any) -> None:
    policy_agent, state, nft, _ = agent
    told(state, body())
    policy_agent.step(0.0)
    policy_agent.step(10.0)
    nft.there = []
    state.put("pods", body(uid="far", nodeName="n2"), deleted=False)
    policy_agent.step(14.0)
    assert len(nft.put_in) == 1  # not looked at yet
    policy_agent.step(16.0)
    assert len(nft.put_in) == 2


def test_a_new_pod_stays_blocked_while_a_watch_is_down(agent: Any) -> None:
    policy_agent, state, nft, folder = agent
    note(folder, "x", "u", "10.1.0.2/24")
    told(state, body())
    policy_agent.step(0.0)
    state.set_watch_status("policies", following=False)
    note(folder, "y", "v", "10.1.0.3/24")
    new = body(uid="v") | {"status": {"phase": "Pending"}}
    state.put("pods", new, deleted=False)
    state.put("policies", {"metadata": {"namespace": "a", "name": "p"}, "spec": {"podSelector": {}}}, deleted=False)
    policy_agent.step(1.0)
    assert nft.put_in[-1].receiving["10.1.0.2"].startswith("jump")  # what is told is obeyed
    assert "10.1.0.3" not in nft.put_in[-1].sending
    state.set_watch_status("policies", following=True)
    policy_agent.step(2.0)
    assert nft.put_in[-1].receiving["10.1.0.3"].startswith("jump")


def test_a_node_boots_with_the_base_table_that_the_agent_expects() -> None:
    text = (HERE_OF_NODES / "node" / "closed.nft").read_text()
    assert (
        "".join(line for line in text.splitlines(keepends=True) if not line.startswith("#"))
        == table.base_table_commands()
    )
