"""The etcd plugin against real members: who leads, what its writer confirms, and what each member then has."""

import asyncio
import shutil
import subprocess
from contextlib import ExitStack
from dataclasses import replace
from types import SimpleNamespace

import pytest
import yaml

from holdfast.base.paths import examples_dir
from holdfast.base.waiting import Deadline
from holdfast.observer.agent.probes import probe_from
from holdfast.observer.observer import Observer
from holdfast.observer.plan import StoreProbe
from holdfast.profiles.observer import ObserverSection
from holdfast.scenario.platform.workloads import Workload
from holdfast.scenario.traffic import DIRECT, MINORITY
from support.tests.discovery.trial import DiscoveryRun
from support.tests.marks import marks_tests
from support.tests.observer.test_bundle import observing
from support.tests.patience import HUNG_S
from support.tests.profiles.test_settings import written
from support.tests.stores.lab import (
    ADDRESSES,
    STORES_NAMESPACE,
    FakeStoreCluster,
    InProcessObserver,
    free_port,
    wait_until,
)
from support.tests.stores.test_one_database import build_world


@pytest.fixture
@marks_tests("servers")
def etcd(tmp_path):
    assert shutil.which("etcd"), "etcd is missing: apt-get install etcd-server"
    port = free_port()
    peer = next(candidate for candidate in iter(free_port, 0) if candidate != port)
    members = ",".join(f"etcd-{number}=http://{ip}:{peer}" for number, ip in enumerate(ADDRESSES))
    with ExitStack() as stack:
        processes = {}
        for number, ip in enumerate(ADDRESSES):
            name, clients, peers = f"etcd-{number}", f"http://{ip}:{port}", f"http://{ip}:{peer}"
            command = f"etcd --name {name} --initial-cluster {members} --election-timeout 3000"
            command += f" --listen-client-urls {clients} --advertise-client-urls {clients}"
            command += f" --listen-peer-urls {peers} --initial-advertise-peer-urls {peers}"
            started = subprocess.Popen(command.split(), cwd=tmp_path, stderr=subprocess.DEVNULL)
            processes[name] = stack.enter_context(started)
            stack.callback(started.kill)
        cluster = FakeStoreCluster()
        cluster.add_statefulset("etcd")
        for name in processes:
            cluster.objects["pods", STORES_NAMESPACE, name]["spec"]["containers"] = [
                {
                    "name": "etcd",
                    "args": ["--data-dir", "/data"],
                    "volumeMounts": [{"name": "data", "mountPath": "/data"}],
                }
            ]
        entry = {"statefulset": "etcd", "replicas": 2, "service": "etcd", "port": port}
        profile = {"promises": ["database"], "cluster": {"namespace": STORES_NAMESPACE}, "etcd": {"registry": entry}}
        store = build_world(
            cluster, InProcessObserver(), written(tmp_path, yaml.safe_dump(profile))
        ).installation.database
        wait_until(lambda: not store.unsettled(Deadline(1)), "etcd has a leader")
        yield store, processes


def writer(store):
    leader = store.leading_pod()
    lease = store._post(leader, "lease/grant", TTL=60)["ID"]
    settings = {"host": leader.ip, "port": store.entry.port, "prefix": "/holdfast/l/", "lease": lease}
    return probe_from(StoreProbe("holdfast_etcd.probe", DIRECT, 20.0, "l", settings).spec())


def test_every_member_has_what_the_leader_confirmed(etcd):
    store, _ = etcd
    state, probe = store.leadership(Deadline(1)), writer(store)
    results = [asyncio.run(probe.attempt(seq)) for seq in range(3)]
    assert {(result.outcome, result.answered_by, int(result.timeline, 16)) for result in results} == {
        ("ok", state.leader.ip, state.term)
    }
    for pod in store.pods():
        assert len(list(store.stored(pod, SimpleNamespace(ledger="l")))) == 3
        assert list(store.stored(pod, SimpleNamespace(ledger="other"))) == []


@pytest.mark.parametrize("beside", [False, True], ids=["one_writer", "two_writers"])
def test_writes_from_a_real_agent_reach_every_member(etcd, tmp_path, monkeypatch, beside):
    store, _ = etcd
    leader, (follower,), nodes = store.leading_pod(), store.followers(), []
    with observing(tmp_path, monkeypatch, [store.system.profile]) as (observer, ways):
        ways.proxy = False  # the fake proxy forwards only JSON, which a journal is not
        observer.ensure(ObserverSection(), 1)

        def start(plan, node=None):
            """Replace the Service's name with the leader's IP, and ignore the node: there is no DNS and
            only one node.
            """
            nodes.append(node)
            return Observer.start(
                observer, replace(plan, probes=[with_host_of(leader, probe) for probe in plan.probes])
            )

        monkeypatch.setattr(observer, "start", start)
        monkeypatch.setattr(type(store.system), "observer", observer)
        traffic = store.write()
        traffic.run.wait_confirmed(3, DIRECT, HUNG_S)
        if beside:
            assert store.write_beside(traffic, follower) == MINORITY
            traffic.running_probes.extra_runs[0].wait_confirmed(3, MINORITY, HUNG_S)
        traffic.stop_all()
        confirmed = {
            (attempt.probe, attempt.seq, attempt.checksum)
            for attempt in traffic.attempts(*traffic.writers)
            if attempt.ok
        }
        expected = ({DIRECT, MINORITY}, [None, follower.node]) if beside else ({DIRECT}, [None])
        assert ({probe for probe, *_ in confirmed}, nodes) == expected
        for pod in store.pods():
            assert confirmed <= {(*row.key, row.checksum) for row in store.stored(pod, traffic)}


def with_host_of(pod, probe):
    return replace(probe, settings={**probe.settings, "host": pod.ip})


def test_discover_writes_a_profile_that_loads(tmp_path):
    documents = yaml.safe_load_all((examples_dir() / "setups/etcd/manifests/etcd.yaml").read_text())
    profile = DiscoveryRun([body for body in documents if body["kind"] != "Namespace"], tmp_path).profile
    (entry,) = profile.etcd.values()
    assert (profile.promises, entry.statefulset, entry.service, entry.min_pods) == (["database"], "etcd", "etcd", 3)


def test_without_a_quorum_nothing_is_confirmed_and_the_lost_member_is_named(etcd):
    store, processes = etcd
    probe, (replica,) = writer(store), store.followers()
    processes[replica.name].kill()
    processes[replica.name].wait()
    assert asyncio.run(probe.attempt(0)).outcome != "ok"
    assert f"{replica.name} does not respond" in " ".join(store.unsettled(Deadline(1)))


def test_the_writer_keeps_its_leader_until_a_write_fails(etcd, monkeypatch):
    monkeypatch.setattr("holdfast_etcd.probe._LEADER_CACHE_S", HUNG_S)
    store, processes = etcd
    probe, leader, lookups = writer(store), store.leading_pod(), []
    status = probe._fetch_status
    monkeypatch.setattr(probe, "_fetch_status", lambda ip: lookups.append(ip) or status(ip))
    assert ([asyncio.run(probe.attempt(seq)).outcome for seq in range(3)], len(lookups)) == (["ok"] * 3, 1)
    processes[leader.name].kill()
    processes[leader.name].wait()
    assert ([asyncio.run(probe.attempt(seq)).outcome for seq in (3, 4)], len(lookups)) == (["fail"] * 2, 2)


def test_a_member_without_fsync_is_a_risk(etcd):
    store, _ = etcd
    assert store.risks(Deadline(1)) == []
    store.system.cluster.objects["pods", STORES_NAMESPACE, "etcd-1"]["spec"]["containers"][0]["args"].append(
        "--unsafe-no-fsync"
    )
    assert store.risks(Deadline(1)) == ["etcd-1 runs with --unsafe-no-fsync"]


def test_the_only_store_can_be_addressed_as_the_database(etcd):
    store, _ = etcd
    assert store.system.the(Workload, "database") is store.system.the(Workload, "registry") is store
