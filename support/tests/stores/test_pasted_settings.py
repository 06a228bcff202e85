"""Printed commands that change settings are run by a shell, with loopback servers in the place of the pods."""

from __future__ import annotations

import os
import shutil
import subprocess

import pytest

from holdfast.base.waiting import Deadline
from holdfast.discovery.changes import with_fixes
from holdfast.discovery.discover import discover
from holdfast.scenario.judging.blame import suggested_fixes
from holdfast.stores.postgres import slots
from support.tests.discovery import arrangements
from support.tests.discovery.test_changes import _chosen, kept, redis  # noqa: F401 (a fixture)
from support.tests.fakes.api_fake import FakeApi
from support.tests.patience import HUNG_S
from support.tests.stores import postgres_lab
from support.tests.stores.lab import PASSWORD, address, leadership_problems, wait_until
from support.tests.stores.redis_lab import AUTH_CONFIG, namespace
from support.tests.stores.test_pasted_remedies import _invoices  # noqa: F401 (a fixture)

pytestmark = pytest.mark.servers

# Runs the command of `kubectl exec` on this machine, with the pod's ordinal in MEMBER.
_KUBECTL = 'while [ "$1" != -- ]; do [ "$1" != exec ] || export MEMBER=${2##*-}; shift; done; shift; exec "$@"'


def paste(api, finding, folder, clients):
    """Run the first printed step for a finding. `clients` maps a program to the script that stands for it."""
    (found,) = discover(api.cluster(), arrangements.NS, "").components
    step = suggested_fixes(with_fixes(found, [finding]))[0]
    assert step.copy, step.text
    for name, script in {"kubectl": _KUBECTL, **clients}.items():
        (folder / name).write_text(f"#!/bin/bash\n{script}\n")
        (folder / name).chmod(0o755)
    env = {"PATH": f"{folder}:{os.environ['PATH']}", "REDIS_PASSWORD": PASSWORD}
    subprocess.run(["sh", "-c", step.copy], env=env, check=True, timeout=HUNG_S)


def test_running_redis_servers_under_sentinel(servers, tmp_path):
    addresses = [address(0), address(1), address(5)]
    servers.start_replicated('save ""', addresses)
    cluster = namespace(addresses)
    wait_until(lambda: not leadership_problems(servers.cache(cluster)), "the replicas are online")
    servers.start_sentinels(at=addresses)
    cache = servers.cache(cluster, sentinel={"statefulset": "redis", "replicas": 3, "port": servers.sentinel_port})
    servers.execute(addresses[0], "SET", "invoice", "paid")
    wait_until(lambda: all(servers.execute(host, "GET", "invoice") for host in addresses), "the replicas have the key")
    api = redis(args=["redis-server", "--appendonly", "no"])
    kept("statefulsets", "sessions", labels={"helm.sh/chart": "unknown-1.0.0"})(api)
    client = f'hosts=({" ".join(addresses)}); shift 2; exec {shutil.which("redis-cli")} -h "${{hosts[MEMBER]}}"'

    for finding in (cache.risks(Deadline(10))[0], cache.split_risks()[0]):
        paste(api, finding, tmp_path, {"redis-cli": f'{client} -p {servers.port} "$@"'})
    assert "redis-no-aof" not in [finding.rule.code for finding in cache.risks(Deadline(10))]
    assert not cache.split_risks()

    for number in range(len(servers.processes)):
        servers.kill(number)
    for host, home in [(host, servers.folder / f"{host}-{servers.port}") for host in addresses]:
        servers.folder = home  # the new server gets a folder of its own, and is pointed at the old one's data
        servers.start(host, servers.port, f"{AUTH_CONFIG}appendonly yes\nlogfile {home}/{home.name}/log\ndir {home}")
        assert servers.execute(host, "GET", "invoice") == "paid"


@pytest.mark.usefixtures("_invoices")
def test_postgresql_with_a_replica_and_no_manager(members, tmp_path):
    def database():
        members.await_replay()
        return members.scenario_in(postgres_lab.namespace(), tmp_path).installation.database

    api = FakeApi()
    server = {"name": "db", "image": "postgres:15", "ports": [{"containerPort": 5432}]}
    arrangements.add_workload(
        api, "StatefulSet", "db", server | {"volumeMounts": [{"name": "data", "mountPath": "/data"}]}, 2
    )
    claim = {"metadata": {"name": "data"}, "spec": {"resources": {"requests": {"storage": "256Mi"}}}}
    api.get("statefulsets", "db", arrangements.NS)["spec"]["volumeClaimTemplates"] = [claim]
    clients = {"psql": f'exec {shutil.which("psql")} -h {members.folder}/run-$MEMBER -p {members.port} "$@"'}

    members.configure("fsync", "off")
    members.execute(
        "ALTER ROLE app SET synchronous_commit = off", "SELECT pg_create_physical_replication_slot('old', true)"
    )
    try:
        findings = [*database().risks(Deadline(10)), *slots.find_external_unbounded_slots(database())]
        assert len(findings) == 3
        for finding in findings:
            paste(api, finding, tmp_path, clients)
        members.stop(0)
        members.start(0)
        members.synchronous()
        assert [*database().risks(Deadline(10)), *slots.find_external_unbounded_slots(database())] == []
    finally:
        members.execute("ALTER ROLE app RESET synchronous_commit", "SELECT pg_drop_replication_slot('old')")
        for member in (0, 1):
            members.configure("fsync", "on", member)
            members.configure("max_slot_wal_keep_size", "-1", member)
