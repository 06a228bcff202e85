"""A command that is pasted as it stands reaches only the tested cluster, loses nothing, stops nothing, and works."""

from __future__ import annotations

import copy
import shlex

import pytest

from holdfast.discovery.changes import with_fixes
from holdfast.discovery.discover import discover
from holdfast.findings import commands, rules
from holdfast.stores.postgres import rules as postgres
from holdfast.stores.redis import rules as redis_rules
from support.tests.discovery import arrangements as made
from support.tests.discovery.arrangements import NS
from support.tests.discovery.test_changes import _chosen, changes, kept, redis  # noqa: F401 (a fixture)
from support.tests.discovery.test_risks import alone, server, spoilt

NO_AOF = ["redis-server", "--appendonly", "no"]


def blamed(api, section, finding):
    """The changes of a finding that a check has made."""
    found = next(component for component in discover(api.cluster(), NS, "").components if component.section == section)
    return with_fixes(found, [finding])[0].changes


def copied(told):
    return "\n".join(change.copy for change in told)


@pytest.mark.parametrize(
    ("files", "context", "program"),
    [
        ("/k/stage", "default", "kubectl --kubeconfig /k/stage --context default"),
        ("/k/a b:/k/c", "default", "env 'KUBECONFIG=/k/a b:/k/c' kubectl --context default"),
        ("", "", "kubectl --context CONTEXT_OF_THE_TESTED_CLUSTER"),
    ],
)
def test_a_command_does_not_depend_on_the_shell_that_it_is_pasted_into(monkeypatch, files, context, program):
    for name, value in {"KUBECONFIG": files, "HOLDFAST_KUBECONFIG": files, "HOLDFAST_CONTEXT": context}.items():
        monkeypatch.setenv(name, value)
    assert commands.kubectl("shop", "get") == f"{program} -n shop get"
    assert not files or files in shlex.split(commands.holdfast_test())


def test_the_proof_names_no_profile_whose_name_only_ends_alike(monkeypatch):
    monkeypatch.setenv("HOLDFAST_PROFILE", "prod,preprod")
    assert commands.holdfast_test(profile="preprod").endswith("--profile preprod")


def test_nothing_is_scaled_down_because_only_one_of_its_pods_was_ready():
    api = made.website()
    api.get("deployments", "site", NS)["spec"]["replicas"] = 5
    assert not copied(blamed(api, "workloads", rules.SINGLE_REPLICA.found("one").of("site")))


def test_no_command_starts_a_rollout_that_stops_every_pod():
    api = made.website(lifecycle={})
    api.get("deployments", "site", NS)["spec"]["strategy"] = {"type": "Recreate"}
    (change,) = changes(api, "no-prestop-pause")
    assert "stops every pod" in change.text
    assert change.copy.startswith("spec:")


def test_pods_with_data_on_their_node_are_not_moved_or_doubled():
    api = spoilt(made.website(), alone("deployments", "site"))
    api.get("deployments", "site", NS)["spec"]["template"]["spec"]["volumes"] = [{"name": "db", "hostPath": {}}]
    server(api, "deployments", "site")["volumeMounts"] = [{"name": "db", "mountPath": "/db"}]
    for rule in (rules.SINGLE_REPLICA, rules.ONE_NODE, rules.ROLLOUT_GAP):
        assert not copied(blamed(api, "workloads", rule.found("seen").of("site")))


def test_patroni_gets_a_unit_as_postgresql_spells_it():
    told = copied(blamed(made.under_patroni(), "postgres", postgres.UNBOUNDED_SLOT.found("seen")))
    assert told.endswith("MB")


@pytest.mark.parametrize(
    ("container", "restarts"),
    [
        ({"args": [*NO_AOF, "--dir", "/data/db"]}, True),
        ({"args": [*NO_AOF, "--dir", "/database"]}, False),
        ({"args": NO_AOF, "workingDir": "/tmp"}, False),
        ({"args": NO_AOF, "volumeMounts": [{"name": "data", "mountPath": "/backup"}]}, False),
    ],
)
def test_a_redis_is_restarted_only_if_its_folder_is_on_the_volume(container, restarts):
    assert ("rollout" in copied(changes(redis(**container), "redis-no-aof"))) == restarts


def test_a_file_that_another_redis_starts_from_is_left_alone():
    mounts = [{"name": "data", "mountPath": "/data"}, {"name": "conf", "mountPath": "/etc/redis"}]
    api = redis(args=["redis-server", "/etc/redis/redis.conf"], volumeMounts=mounts)
    api.put("configmaps", "shared", NS, data={"redis.conf": "appendonly no\n"})
    spec = api.get("statefulsets", "sessions", NS)["spec"]
    spec["template"]["spec"]["volumes"] = [{"name": "conf", "configMap": {"name": "shared"}}]
    finding = redis_rules.NO_AOF.found("seen")
    assert "configmap/shared" in copied(blamed(api, "redis", finding))
    other = copy.deepcopy(server(api, "statefulsets", "sessions"))
    made.add_workload(api, "StatefulSet", "tasks", other, 1, volumes=spec["template"]["spec"]["volumes"])
    api.get("statefulsets", "tasks", NS)["spec"]["volumeClaimTemplates"] = spec["volumeClaimTemplates"]
    told = blamed(api, "redis", finding)
    assert "configmap/shared" not in copied(told)
    assert "every other server" in told[-1].text


def test_one_patch_of_a_command_line_does_not_undo_another():
    api = redis(command=["redis-server", "--appendonly", "yes", "--min-replicas-max-lag", "0"])
    told = copied(changes(api, "redis-writes-without-replica"))
    assert told.count("/command/-") == 4
    assert '"value": []' not in told


def test_sentinels_that_are_quick_are_not_slowed_down():
    api = made.redis_with_sentinels(more=made.QUICK.replace("5000", "2000"))
    assert not copied(blamed(api, "redis", rules.SLOW_FAILOVER.found("seen")))


def test_values_say_what_they_replace_and_what_an_upgrade_cannot_change():
    api = redis(image="bitnami/redis:7", args=["--appendonly", "no"])
    kept("statefulsets", "sessions", labels={"helm.sh/chart": "redis-21.0.2"})(api)
    assert "appending to any existing" in changes(api, "redis-no-aof")[-1].text
    assert "--cascade=orphan" in blamed(api, "redis", rules.NO_VOLUME.found("seen"))[0].text


def test_a_script_that_overrides_its_file_is_what_gets_changed():
    mounts = [{"name": "data", "mountPath": "/data"}, {"name": "conf", "mountPath": "/etc/redis"}]
    api = redis(command=["sh", "-c", "exec redis-server /etc/redis/redis.conf --appendonly no"], volumeMounts=mounts)
    api.put("configmaps", "own", NS, data={"redis.conf": "dir /data\nappendonly yes\n"})
    pod = api.get("statefulsets", "sessions", NS)["spec"]["template"]["spec"]
    pod["volumes"] = [{"name": "conf", "configMap": {"name": "own"}}]
    assert "get statefulset/sessions -o json | sed 's|appendonly no|" in copied(changes(api, "redis-no-aof"))
