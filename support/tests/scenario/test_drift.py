"""What counts as configuration drift after a fault."""

from __future__ import annotations

import copy
from collections.abc import Callable
from typing import Any
from unittest.mock import MagicMock

import pytest

from holdfast.platforms.kubernetes.configuration import snapshot_related_objects
from holdfast.scenario.cleanup.drift import ConfigSnapshot, has_no_drift_from, snapshot_config
from support.tests.fakes.platforms import on_cluster

SHOP: dict[str, list[dict[str, Any]]] = {
    "deployments": [
        {
            "metadata": {"name": "django", "labels": {"app": "django"}, "annotations": {"revision": "1"}},
            "spec": {"replicas": 3, "template": {"containers": [{"name": "django", "image": "shop:1"}]}},
            "status": {"readyReplicas": 3},
        },
        {"metadata": {"name": "nginx"}, "spec": {"replicas": 2}},
    ],
    "horizontalpodautoscalers": [{"metadata": {"name": "hpa"}, "spec": {"scaleTargetRef": {"name": "django"}}}],
    "configmaps": [{"metadata": {"name": "redis-config"}, "data": {"MODE": "a"}}],
}
Objects = dict[str, list[dict[str, Any]]]


def told(change: Callable[[Objects], object]) -> list[str]:
    """What is said of a shop that was changed so."""
    now = copy.deepcopy(SHOP)
    change(now)
    return list(has_no_drift_from(read(SHOP)).complaints(read(now)))


def read(objects: Objects) -> ConfigSnapshot:
    """The arrangement of a shop of these objects."""
    return snapshot_config(MagicMock(platform=on_cluster(MagicMock(list=lambda kind, _: objects.get(kind, [])))))


@pytest.mark.parametrize(
    "change",
    [
        lambda shop: None,
        lambda shop: shop["deployments"][0]["spec"].update(replicas=5),  # the autoscaler's own affair
        lambda shop: shop["deployments"][0]["status"].update(readyReplicas=1),
        lambda shop: shop["deployments"][0]["metadata"]["annotations"].update(revision="2"),
    ],
    ids=["nothing", "size of what is scaled", "status", "notes of the platform"],
)
def test_fields_that_kubernetes_manages_are_not_compared(change: Callable[[Objects], object]) -> None:
    assert told(change) == []


@pytest.mark.parametrize(
    ("change", "said"),
    [
        (
            lambda shop: shop["deployments"][1]["spec"].update(replicas=1),
            "deployments nginx: spec.replicas has changed",
        ),
        (
            lambda shop: shop["deployments"][0]["spec"]["template"]["containers"][0].update(image="shop:2"),
            "deployments django: spec.template.containers[0].image has changed",
        ),
        (
            lambda shop: shop["deployments"][0]["metadata"]["labels"].update(app="other"),
            "deployments django: labels.app has changed",
        ),
        (lambda shop: shop["configmaps"][0]["data"].update(MODE="b"), "configmaps redis-config: data.MODE has changed"),
        (lambda shop: shop["configmaps"].clear(), "configmaps redis-config was deleted"),
        (
            lambda shop: shop.update(networkpolicies=[{"metadata": {"name": "cut"}, "spec": {}}]),
            "networkpolicies cut was added",
        ),
    ],
    ids=["size", "image", "label", "configuration", "gone", "new"],
)
def test_a_changed_setting_is_named_without_its_value(change: Callable[[Objects], object], said: str) -> None:
    assert told(change) == [said]


@pytest.mark.parametrize("kind", ["poddisruptionbudgets", "ingresses", "resourcequotas", "secrets"])
def test_a_fix_to_a_related_object_counts_as_a_change_but_a_status_update_does_not(kind: str) -> None:
    def seen(version: str, **body: Any) -> list[object]:
        objects = {kind: [{"metadata": {"name": "a", "resourceVersion": version}, **body}]}
        return snapshot_related_objects(MagicMock(list=lambda asked, _: objects.get(asked, [])), MagicMock())

    if kind == "secrets":
        assert seen("1", data={"password": "hush"}) == [("a", "1")] != seen("2", data={"password": "other"})
    else:
        assert seen("1", spec={"a": 1}) == seen("2", spec={"a": 1}, status={"b": 1}) != seen("3", spec={"a": 2})
