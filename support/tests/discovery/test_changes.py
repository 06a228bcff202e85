"""A finding's fix names this installation's objects, targets their chart or operator, and does no harm."""

from __future__ import annotations

import json
import shlex
import subprocess

import pytest
import yaml

from holdfast.discovery.discover import discover
from holdfast.discovery.haproxy import bound_ports
from holdfast.discovery.hints import pattern
from holdfast.findings import commands
from holdfast.findings.printing import fixes
from support.tests.discovery import arrangements as made
from support.tests.discovery.arrangements import NS, QUICK
from support.tests.discovery.test_risks import alone, budget, server, spoilt

PAGE = {"httpGet": {"path": "/healthz", "port": "http"}}
HELM = {"labels": {"helm.sh/chart": "site-0.1.0"}, "annotations": {"meta.helm.sh/release-name": "web"}}


@pytest.fixture(autouse=True)
def _chosen(monkeypatch):
    for name, value in {"PLATFORM": "existing", "KUBECONFIG": "", "CONTEXT": "staging", "PROFILE": ""}.items():
        monkeypatch.setenv(f"HOLDFAST_{name}", value)


def changes(api, code):
    (finding,) = (
        finding
        for found in discover(api.cluster(), NS, "").components
        for finding in found.findings
        if finding.rule.code == code
    )
    return finding.changes


def patch_of(change):
    """The object and the body of its first command."""
    words = shlex.split(change.copy.splitlines()[0])
    assert words[:6] == ["kubectl", "--context", "staging", "-n", NS, "patch"]
    return words[6], json.loads(words[words.index("-p") + 1])


def kept(kind, name, **metadata):
    return lambda api: api.get(kind, name, NS)["metadata"].update(metadata)


def redis(**container):
    return spoilt(
        made.redis_with_sentinels(more=QUICK), lambda api: server(api, "statefulsets", "sessions").update(container)
    )


def test_a_patch_names_context_workload_and_container_and_waits_for_the_rollout():
    (change,) = changes(made.website(lifecycle={}), "no-prestop-pause")
    target, body = patch_of(change)
    assert target == "deployment/site"
    assert body["spec"]["template"]["spec"] == {
        "terminationGracePeriodSeconds": 35,
        "containers": [{"name": "site", "lifecycle": {"preStop": {"sleep": {"seconds": 5}}}}],
    }
    assert change.copy.endswith("rollout status deployment/site")


def test_a_quicker_liveness_probe_leaves_as_much_time_to_start():
    (change,) = changes(made.website(livenessProbe=PAGE), "no-restart-after-hang")
    probe = patch_of(change)[1]["spec"]["template"]["spec"]["containers"][0]["livenessProbe"]
    assert probe["initialDelaySeconds"] + probe["periodSeconds"] * (probe["failureThreshold"] - 1) >= 30


def test_no_page_is_guessed_for_a_probe_and_no_header_repeated():
    guarded = {"httpGet": {**PAGE["httpGet"], "httpHeaders": [{"name": "X-Key", "value": "hidden"}]}}
    assert [change.copy for change in changes(made.website(livenessProbe={}), "no-restart-after-hang")] == [""]
    api = made.website(readinessProbe=made.PROBE, livenessProbe=guarded)
    assert [change.copy for change in changes(api, "tcp-readiness-probe")] == [""]


def test_a_budget_loses_the_setting_that_excludes_the_new_one():
    (change,) = changes(spoilt(made.website(), budget(minAvailable=2)), "budget-blocks-drain")
    assert patch_of(change) == ("poddisruptionbudget/site", {"spec": {"maxUnavailable": 1, "minAvailable": None}})


@pytest.mark.parametrize(
    ("metadata", "where", "copy"),
    [
        (HELM, "values of the Helm release web, if the chart is as `helm create`", {"replicaCount": 2}),
        ({**HELM, "labels": {"helm.sh/chart": "other-1.2.3"}}, "conflict with the next", {"spec": {"replicas": 2}}),
        ({"annotations": {"argocd.argoproj.io/tracking-id": "a"}}, "that Argo CD applies", {"spec": {"replicas": 2}}),
        ({"ownerReferences": [{"kind": "Site", "name": "one"}]}, "belongs in the Site one", {"spec": {"replicas": 2}}),
    ],
)
def test_a_managed_object_is_changed_at_its_source(metadata, where, copy):
    api = spoilt(made.website(), alone("deployments", "site"), kept("deployments", "site", **metadata))
    (change,) = changes(api, "single-replica")
    assert where in change.text
    assert yaml.safe_load(change.copy) == copy


def autoscaled(kind="Deployment", **metadata):
    def change(api):
        spec = {"scaleTargetRef": {"kind": kind, "name": "site"}, "minReplicas": 1, "maxReplicas": 5}
        api.put("horizontalpodautoscalers", "auto", NS, spec=spec)
        kept("horizontalpodautoscalers", "auto", **metadata)(api)

    return change


@pytest.mark.parametrize(
    ("kind", "words"), [("Deployment", "patch hpa/auto"), ("StatefulSet", "scale deployment/site")]
)
def test_only_its_own_autoscaler_is_changed(kind, words):
    (change,) = changes(spoilt(made.website(), alone("deployments", "site"), autoscaled(kind)), "single-replica")
    assert words in change.copy


def test_an_operators_object_gets_no_values_of_a_chart():
    api = spoilt(made.website(), alone("deployments", "site"), kept("deployments", "site", **HELM))
    autoscaled(ownerReferences=[{"kind": "ScaledObject", "name": "site"}])(api)
    (change,) = changes(api, "single-replica")
    assert "belongs in the ScaledObject site" in change.text
    assert yaml.safe_load(change.copy) == {"spec": {"minReplicas": 2}}


@pytest.mark.parametrize(
    ("rules", "patched"),
    [
        ([("ScheduleAnyway", 1)], True),
        ([("DoNotSchedule", 4)], True),
        ([("DoNotSchedule", 1)], False),  # the patch may change nothing
        ([("ScheduleAnyway", 1), ("DoNotSchedule", 3)], False),  # it would make two of a kind, which is invalid
    ],
)
def test_a_spread_constraint_is_patched_only_where_that_works(rules, patched):
    api = spoilt(made.website(), made.on_one_node("site"))
    api.get("deployments", "site", NS)["spec"]["template"]["spec"]["topologySpreadConstraints"] = [
        {"topologyKey": "kubernetes.io/hostname", "whenUnsatisfiable": when, "maxSkew": skew} for when, skew in rules
    ]
    (change,) = changes(api, "pods-on-one-node")
    assert (bool(change.copy), "restart its pods" in change.text) == (patched, not patched)


def test_a_sidecars_pre_stop_hook_does_not_count_for_the_server():
    api = made.website(lifecycle={})
    sidecar = {"name": "logs", "image": "logs:1", "lifecycle": {"preStop": {"sleep": {"seconds": 5}}}}
    api.get("deployments", "site", NS)["spec"]["template"]["spec"]["containers"].insert(0, sidecar)
    body = patch_of(*changes(api, "no-prestop-pause"))[1]
    assert [container["name"] for container in body["spec"]["template"]["spec"]["containers"]] == ["site"]


def test_a_known_chart_gets_its_value_after_the_file_is_written():
    api = redis(image="bitnami/redis:7", args=["--appendonly", "no"])
    kept("statefulsets", "sessions", labels={"helm.sh/chart": "redis-21.0.2"})(api)
    live, lasting = changes(api, "redis-no-aof")
    assert live.copy.count("CONFIG SET appendonly yes") == 3
    assert "patch" not in live.copy
    assert yaml.safe_load(lasting.copy) == {"commonConfiguration": "appendonly yes"}


def test_a_redis_is_restarted_only_after_every_server_has_its_file():
    (change,) = changes(redis(args=["redis-server", "--appendonly", "no"]), "redis-no-aof")
    lines = change.copy.splitlines()
    assert [shlex.split(line)[5] for line in lines] == ["exec", "exec", "exec", "patch", "rollout"]
    assert all(line.endswith(" &&") for line in lines[:-1])
    assert 'REDISCLI_AUTH="$REDIS_PASSWORD"' in lines[0]


def test_no_command_restarts_a_redis_that_would_come_back_empty():
    api = redis(args=["redis-server", "--appendonly", "no"])
    assert "patch" not in "".join(change.copy for change in changes(api, "redis-writes-without-replica"))
    del api.get("statefulsets", "sessions", NS)["spec"]["volumeClaimTemplates"]
    assert [change.copy for change in changes(api, "redis-no-aof")] == [""]


def test_pods_that_stay_under_on_delete_are_not_waited_for():
    api = redis(args=["redis-server", "--appendonly", "no"])
    api.get("statefulsets", "sessions", NS)["spec"]["updateStrategy"] = {"type": "OnDelete"}
    (change,) = changes(api, "redis-no-aof")
    assert "delete them afterwards one by one" in change.text
    assert "rollout" not in change.copy


@pytest.mark.process
def test_a_script_is_changed_without_being_shown():
    script = "exec redis-server --appendonly no --masterauth open-sesame"
    (change,) = changes(redis(command=["sh", "-c", script]), "redis-no-aof")
    assert "open-sesame" not in change.copy
    edit = change.copy.splitlines()[-2].split(" | ")[1]
    edited = subprocess.run(shlex.split(edit), input=script, capture_output=True, text=True, check=True)
    assert edited.stdout == script.replace("appendonly no", "appendonly yes")


def test_sentinels_are_reconfigured_live_and_in_their_file():
    (change,) = changes(made.redis_with_sentinels(more=QUICK.replace("5000", "60000")), "slow-failover")
    assert change.copy.count("SENTINEL SET mymaster down-after-milliseconds 5000") == 3
    assert "configmap/watching -o json | sed 's|down-after-milliseconds mymaster 60000|" in change.copy


def test_each_failover_manager_gets_its_own_fix():
    api = made.under_patroni(ttl=80)
    (change,) = changes(api, "slow-failover")
    assert change.copy.endswith("patronictl edit-config --force -s ttl=20 -s loop_wait=2 -s retry_timeout=8")
    kept("statefulsets", "orders-db", ownerReferences=[{"kind": "postgresql", "name": "orders-db"}])(api)
    times = {"ttl": 20, "loop_wait": 2, "retry_timeout": 8}
    assert patch_of(*changes(api, "slow-failover")) == ("postgresql/orders-db", {"spec": {"patroni": times}})
    target, body = patch_of(*changes(made.under_cnpg(postgresql={}), "postgres-async-replicas"))
    assert target == "clusters.postgresql.cnpg.io/orders"
    assert not [
        risk for found in discover(made.under_cnpg(**body["spec"]).cluster(), NS, "").components for risk in found.risks
    ]


def test_discover_prints_the_command_below_its_description():
    lines = list(
        discover(
            spoilt(made.website(), lambda api: api.drop("poddisruptionbudgets", "site", NS)).cluster(), NS, ""
        ).lines()
    )
    place = lines.index("What to change:")
    assert "holdfast profile check" in lines[place + 3], "only that knows which scenario would be skipped"
    assert lines[place + 2].endswith("create poddisruptionbudget site --selector=app=site --max-unavailable=1")


@pytest.mark.parametrize(
    ("options", "seconds"),
    [("check", 6), ("check inter 10s fall 2", 20), ("check inter 9s fastinter 500", 10), ("", 0)],
)
def test_haproxy_failover_detection_delay(options, seconds):
    text = f"listen primary\n  bind :5432\n  default-server {options}\n  server one db-0:5432\n"
    assert bound_ports([text], [5432], pattern("postgres.checks"))[5432].detection_delay_s == seconds


def test_commands_printed_in_cluster_use_the_callers_context(monkeypatch):
    monkeypatch.setenv("HOLDFAST_PROFILE", "/teams/a b.yaml,/teams/c.yaml")
    monkeypatch.setenv(commands.STARTED_WITH, json.dumps(commands.selected_options()))
    monkeypatch.setenv("HOLDFAST_KUBECONFIG", "/pod/kubeconfig")
    told = commands.holdfast_test(profile="/pod/profiles/teams/a b.yaml")
    assert told == "holdfast test --context staging --profile '/teams/a b.yaml' --in-cluster"


def test_a_stores_finding_is_proved_by_a_promise_of_that_store():
    api = spoilt(
        made.under_patroni(),
        lambda api: api.get("poddisruptionbudgets", "orders-db", NS)["spec"].update(maxUnavailable=0),
    )
    (found,) = discover(api.cluster(), NS, "").components
    assert "--tags @PG-114`" in "".join(fixes(found.findings))
    assert "--tags @PG-114`" in "".join(fixes(found.findings, {"PG-114"}))
    assert "To test the fix" not in "".join(fixes(found.findings, {"PG-101"}))
