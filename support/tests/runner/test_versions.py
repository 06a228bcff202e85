"""A run records holdfast's version and the tested images."""

from threading import Barrier
from types import SimpleNamespace

from holdfast.kube.errors import error_for
from holdfast.profiles import load_profile
from holdfast.runner import versions
from holdfast.runner.feature_targets import FeatureTarget
from support.tests.fakes.platforms import on_cluster
from support.tests.patience import HUNG_S


def recorded(monkeypatch, pods, *entries):
    monkeypatch.setattr("holdfast.runner.kubernetes_platform.list_owned_pods", pods)
    suites = {"p": SimpleNamespace(profile=load_profile("jewelry-shop"), platform=on_cluster(None))}
    features = [SimpleNamespace(subject=FeatureTarget("p", entry, entry or "all")) for entry in entries]
    return versions.versions_of(features, suites)


def test_a_store_has_its_own_images_and_a_system_has_all(monkeypatch):
    def pods(_cluster, _namespace, entry):
        return [{"spec": {"containers": [{"image": f"{entry.name}:1"}]}}] * 2

    profile = load_profile("jewelry-shop")
    name, store = next(iter(profile.postgres.items()))
    found = recorded(monkeypatch, pods, name, "")
    assert found[f"Images of {name}"] == f"{store.name}:1"
    assert found["Images of all"].split(", ") == sorted({f"{workload.name}:1" for workload in profile.entries.values()})


def test_the_workloads_are_queried_concurrently(monkeypatch):
    first = list(load_profile("jewelry-shop").entries.values())[:2]
    both = Barrier(2, timeout=HUNG_S)

    def pods(_cluster, _namespace, entry):
        return [{"spec": {"containers": [{"image": f"i:{both.wait()}"}]}}] if entry in first else []

    assert recorded(monkeypatch, pods, "")["Images of all"] == "i:0, i:1"


def test_pods_that_may_not_be_listed_stop_no_run(monkeypatch):
    def refused(*_):
        raise error_for(403, "Forbidden", "no")

    assert list(recorded(monkeypatch, refused, "")) == ["holdfast"]
