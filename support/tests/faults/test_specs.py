"""A fault is one record. The guards, `holdfast profile check` and `holdfast rights` all follow from it."""

import importlib
import re
from dataclasses import replace
from types import SimpleNamespace
from unittest import mock

import pytest

from holdfast.base.errors import Refusal, Skipped
from holdfast.base.paths import shipped_dir
from holdfast.commands.profile_check.fault_plan.admission import Admission
from holdfast.commands.profile_check.fault_plan.blocking_findings import blocking_finding_codes
from holdfast.faults import effects, means, pods
from holdfast.faults.means import Means
from holdfast.faults.node_agent.fault import NODE_AGENT
from holdfast.faults.spec import BaseFault, FaultSpec
from holdfast.findings import rules
from holdfast.findings.finding import Stops
from holdfast.kube.rbac import Permission
from holdfast.runner import rbac
from holdfast.scenario.guards import safety
from holdfast.scenario.guards.pod_data import guard, on_kubernetes
from holdfast.scenario.guards.pod_data.evidence import DATABASE_IN_CONTAINER, DATABASE_IN_POD
from holdfast.scenario.injection.hits import Hit, Whom
from holdfast.scenario.injection.injector import Injector
from support.tests.discovery import arrangements as made
from support.tests.discovery.test_check import databases
from support.tests.runner.test_hits import PROFILE, world_of

ALL_EFFECTS = {name: value for name, value in vars(effects).items() if isinstance(value, effects.Effects)}
RETIRED = FaultSpec(kind="pod-retired", mechanism="API (retire)", effects=effects.DELETES_POD, permissions=())


@pytest.fixture
def world():
    api = databases()
    for name in ("site", "mailer"):
        made.add_workload(api, "Deployment", name, {}, 2)
    for name in ("sessions", "watchers"):
        made.add_workload(api, "StatefulSet", name, {}, 3)
    return world_of(api, PROFILE, "")


def plugins_fault(*pod_names, **more):
    return SimpleNamespace(kind="pod-retired", namespace=made.NS, pods=pod_names, target="it", seconds=60, **more)


def is_refused(world, fault):
    try:
        safety.require_safe_fault(world, fault, [], "no fault was injected")
    except Refusal:
        return True
    return False


def test_every_shipped_fault_is_a_base_fault():
    root = shipped_dir() / "support"
    classes = []
    for file in (*root.glob("holdfast/**/*.py"), *root.glob("holdfast_examples/*/binding/**/*.py")):
        if re.search(r"def verify_injected", file.read_text(encoding="utf-8")):
            module = importlib.import_module(".".join(file.relative_to(root).with_suffix("").parts))
            classes += [value for value in vars(module).values() if "verify_injected" in getattr(value, "__dict__", ())]
    assert {cls.__name__ for cls in classes if not issubclass(cls, BaseFault)} == {"Fault"}


def test_a_fault_without_a_record_cannot_be_created():
    class Forgetful(BaseFault):
        pass

    with pytest.raises(TypeError, match="spec"):
        Forgetful()
    with pytest.raises(TypeError, match="effects"):
        FaultSpec(kind="pod-retired", mechanism="API (retire)", permissions=())


@pytest.mark.parametrize("attributes", [{}, {"spec": {"containers": []}}])
def test_a_plugins_fault_without_a_record_is_assumed_to_delete_its_pod(world, monkeypatch, attributes):
    monkeypatch.setattr(guard, "data_at_risk", lambda *_: [DATABASE_IN_POD.found("it is on an emptyDir")])
    assert is_refused(world, plugins_fault("site-0", **attributes))
    assert not is_refused(world, plugins_fault("site-0", spec=replace(RETIRED, effects=effects.CRASHES_CONTAINER)))


@pytest.mark.parametrize("rule", [DATABASE_IN_POD, DATABASE_IN_CONTAINER], ids=lambda rule: rule.code)
@pytest.mark.parametrize("name", ALL_EFFECTS)
def test_the_check_predicts_the_runs_decision_for_an_application(world, monkeypatch, name, rule):
    spec = replace(RETIRED, effects=ALL_EFFECTS[name])
    findings = [rule.found("its data is in the pod")]
    monkeypatch.setattr(guard, "data_at_risk", lambda *_: findings)
    hit = Hit(Means.of(spec), Whom.ONE, seconds=60, entries=("site",))
    predicted = blocking_finding_codes(world, {"site": findings}, hit, [])
    assert bool(predicted) == is_refused(world, plugins_fault("site-0", spec=spec))


@pytest.mark.parametrize("name", ALL_EFFECTS)
def test_the_check_predicts_the_runs_decision_for_all_members_of_a_store(world, monkeypatch, name):
    spec = replace(RETIRED, effects=ALL_EFFECTS[name])
    findings = [rules.NO_VOLUME.found("the data is only in memory")]
    monkeypatch.setattr(safety, "blocking_findings", lambda _, __, stop: findings if stop is Stops.OUTAGE else [])
    monkeypatch.setattr(on_kubernetes, "restart_erases_store", lambda *_: False)
    hit = Hit(Means.of(spec), Whom.ALL, seconds=60, entries=("orders",))
    predicted = blocking_finding_codes(world, {"orders": findings}, hit, [])
    refused = is_refused(world, plugins_fault("orders-db-0", "orders-db-1", "orders-db-2", spec=spec))
    assert bool(predicted) == refused == spec.effects.replaces_pod


def test_a_run_skips_a_fault_without_its_opt_in(world):
    runner = mock.Mock()
    fault = plugins_fault("site-0", spec=replace(RETIRED, opt_in=NODE_AGENT))
    with pytest.raises(Skipped, match="node_agent"):
        Injector(world, runner, mock.Mock(), {}, mock.Mock()).inject(fault, [], [])
    runner.inject.assert_not_called()


def test_the_check_sends_the_dry_run_of_the_fault_that_the_opt_ins_allow(world):
    preferred = replace(RETIRED, opt_in=NODE_AGENT, dry_run=mock.Mock())
    fallback = replace(RETIRED, dry_run=mock.Mock())
    Admission(world.installation, mock.Mock()).check_hit(Hit(Means.of(preferred, fallback), Whom.ONE), "site")
    preferred.dry_run.assert_not_called()
    assert fallback.dry_run.call_args.args[1].pod == "site-0"


def test_the_printed_roles_have_the_permissions_of_a_new_fault(monkeypatch):
    class PodResized(BaseFault):
        spec = replace(RETIRED, permissions=(Permission("patch", "pods", subresource="resize"),))

    monkeypatch.setattr(pods, "PodResized", PodResized, raising=False)
    monkeypatch.setattr(rbac, "_load_table", rbac._load_table.__wrapped__)
    assert Permission("patch", "pods", made.NS, "resize") in rbac.permissions_in_groups(PROFILE, ["faults"])


def test_a_stores_own_version_of_a_mechanism_must_have_its_effects():
    assert means.DELETE.covers(plugins_fault(spec=RETIRED))
    assert not means.FREEZE.covers(plugins_fault(spec=RETIRED))
