"""Applied from top to bottom, the fixes for a failed result make it pass in one round, and lose no data."""

from __future__ import annotations

import os
import shlex
import subprocess
import time

import pytest
import yaml

from holdfast.discovery.changes import with_fixes
from holdfast.discovery.discover import discover
from holdfast.facts.redaction import redact
from holdfast.findings import rules
from holdfast.findings.values import merge_yaml
from holdfast.scenario.judging.blame import suggested_fixes
from holdfast.stores.postgres import rules as postgres
from support.tests.discovery import arrangements as made
from support.tests.discovery.arrangements import NS
from support.tests.discovery.test_changes import HELM, PAGE, _chosen, kept, patch_of  # noqa: F401 (a fixture)
from support.tests.discovery.test_risks import alone, spoilt
from support.tests.fakes.api_fake import FakeApi

VALKEY = {"labels": {"helm.sh/chart": "valkey-0.9.0"}, "annotations": {"meta.helm.sh/release-name": "store"}}


def steps(api, *codes):
    found = (finding for component in discover(api.cluster(), NS, "").components for finding in component.findings)
    return suggested_fixes(finding for finding in found if finding.rule.code in codes)


def valkey(replicas=1, **spec):
    """As its chart installs it by default."""
    api = FakeApi()
    server = {"name": "valkey", "image": "valkey:9", "command": ["valkey-server"], "ports": [{"containerPort": 6379}]}
    made.add_workload(
        api, "Deployment", "store", server | {"args": ["/data/conf/valkey.conf", "--appendonly", "no"]}, replicas
    )
    kept("deployments", "store", **VALKEY)(api)
    api.get("deployments", "store", NS)["spec"].update(spec)
    api.get("deployments", "store", NS)["spec"]["template"]["spec"]["containers"][0].pop("readinessProbe")
    return api


def test_a_store_is_saved_then_changed_by_one_block_then_restored():
    save, strategy, values, restore = steps(valkey(), "redis-no-aof", "no-readiness-probe", "data-not-on-volume")
    assert "THIS EMPTIES store" in save.text
    assert patch_of(strategy)[1] == {"spec": {"strategy": {"type": "Recreate", "rollingUpdate": None}}}
    assert {*yaml.safe_load(values.copy)} == {"valkeyConfig", "dataStorage", "deploymentStrategy", "readinessProbe"}
    assert restore.copy.endswith("< store.rdb")


def test_the_append_only_fix_adds_a_volume_and_no_needless_patch():
    _, values, _ = steps(valkey(strategy={"type": "Recreate"}), "redis-no-aof")
    assert {"valkeyConfig", "dataStorage"} <= {*yaml.safe_load(values.copy)}


def test_any_value_that_replaces_its_pod_is_warned_of():
    assert "THIS EMPTIES" in steps(valkey(), "no-readiness-probe")[0].text


def test_no_command_is_offered_if_the_data_cannot_be_restored():
    told = steps(valkey(2), "redis-no-aof")
    assert "THIS EMPTIES" in told[0].text
    assert not any(change.copy for change in told)


def test_a_postgresql_is_dumped_first():
    api = FakeApi()
    made.add_workload(
        api, "Deployment", "db", {"name": "db", "image": "postgres:16", "ports": [{"containerPort": 5432}]}, 1
    )
    (found,) = discover(api.cluster(), NS, "").components
    save, _, restore = suggested_fixes(with_fixes(found, [postgres.NO_VOLUME.found("seen")]))
    assert ("THIS EMPTIES db" in save.text, "pg_dumpall" in save.copy, "psql" in restore.copy) == (True, True, True)
    for change in (save, restore, *steps(valkey(), "redis-no-aof")):
        assert redact(change.copy) == change.copy


@pytest.mark.servers
@pytest.mark.parametrize("appends", ["yes", "no"])
def test_the_printed_commands_carry_the_data_to_a_new_server(tmp_path, appends):
    save, *_, restore = steps(valkey(), "redis-no-aof")
    socket = str(tmp_path / "s")
    scripts = {  # `kubectl exec` is this machine, and the server listens on a socket
        "kubectl": 'while [ $# -gt 0 ] && [ "$1" != -- ]; do shift; done; [ $# = 0 ] || { shift; exec "$@"; }',
        "valkey-cli": f'shift 2; exec redis-cli -s {shlex.quote(socket)} "$@"',
    }
    for name, script in scripts.items():
        (tmp_path / name).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / name).chmod(0o755)
    started = []

    def shell(command):
        env = {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
        return subprocess.run(["sh", "-c", command], cwd=tmp_path, env=env, capture_output=True, text=True, check=False)

    def cli(words):
        return shell(f"valkey-cli -p 0 {words}").stdout.strip()

    def start(folder, appendonly):
        (tmp_path / folder).mkdir(exist_ok=True)
        words = ["redis-server", "--port", "0", "--unixsocket", socket, "--appendonly", appendonly]
        started.append(subprocess.Popen(words, cwd=tmp_path / folder, stdout=subprocess.DEVNULL))
        while cli("PING") != "PONG":
            assert started[-1].poll() is None
            time.sleep(0.02)

    try:
        start("old", "no")
        cli("SET order 7")
        assert shell(save.copy).stdout == "saved\n"
        cli("SHUTDOWN NOSAVE")
        started[-1].wait()
        start("new", appends)
        assert shell(save.copy).returncode, "it must not overwrite the only copy"
        assert "restored" in shell(restore.copy).stdout
        started[-1].wait()
        start("new", appends)
        assert cli("GET order") == "7"
    finally:
        for process in started:
            process.kill()
            process.wait()


def scaffold(**container):
    api = spoilt(made.website(**container), alone("deployments", "site"), kept("deployments", "site", **HELM))
    api.drop("poddisruptionbudgets", "site", NS)
    return api


def test_a_second_replica_comes_with_its_budget_and_its_line_of_the_profile():
    values, budget, profile = steps(scaffold(livenessProbe=PAGE), rules.SINGLE_REPLICA.code, rules.NO_RESTART.code)
    assert {*yaml.safe_load(values.copy)} == {"replicaCount", "livenessProbe"}
    assert "create poddisruptionbudget site" in budget.copy
    assert profile.copy == "replicas: 2"


def test_the_pre_stop_fix_edits_the_helm_create_template():
    (edit,) = steps(scaffold(lifecycle={}), "no-prestop-pause")
    lines = "      containers:\n        - name: {{ .Chart.Name }}"
    template = f"    spec:\n{lines}\n          image: site\n".replace(lines, edit.copy)
    assert yaml.safe_load(template.replace("{{ .Chart.Name }}", "site"))["spec"] == {
        "terminationGracePeriodSeconds": 35,
        "containers": [{"name": "site", "lifecycle": {"preStop": {"sleep": {"seconds": 5}}}, "image": "site"}],
    }


def test_values_with_a_common_key_are_merged():
    pieces = ["a:\n  text: |\n    one\n  list: [{name: x, b: 1}]", "a:\n  list: [{name: x, c: 2}]\n  text: |\n    two"]
    assert yaml.safe_load(merge_yaml(pieces)) == {"a": {"text": "one\ntwo\n", "list": [{"name": "x", "b": 1, "c": 2}]}}
