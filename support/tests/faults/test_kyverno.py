"""Under Kyverno, a change is made only if its revert is proved to be admitted."""

from __future__ import annotations

import json
from typing import Any

import pytest

from holdfast.base.errors import Skipped
from holdfast.faults.changes import SpecChange
from holdfast.kube import ApiError, Cluster, NotFound
from holdfast.kube.admission import NotAdmitted

DENIAL = 'admission webhook "validate.kyverno.svc-fail" denied the request: disallow-latest-tag'


def template(image: str) -> dict[str, Any]:
    return {"spec": {"containers": [{"name": "web", "image": image}]}}


class ApiServer:
    """Admits every patch, as Kyverno does for an existing violation, but no new Deployment with `:latest`."""

    def __init__(self, *, kyverno: bool = True, may_create: bool = True, webhook_is_down: bool = False) -> None:
        self.kyverno, self.may_create, self.webhook_is_down = kyverno, may_create, webhook_is_down

    def send(self, method: str, path: str, _query: Any, body: Any, *_: Any) -> bytes:
        if path.endswith("selfsubjectaccessreviews"):
            return json.dumps({"status": {"allowed": self.may_create}}).encode()
        if method == "PATCH":
            return json.dumps(body).encode()
        if method == "GET":
            if self.kyverno and path == "/apis/kyverno.io/v1":
                return b"{}"
            raise NotFound(404, "NotFound", path)
        if self.webhook_is_down:
            raise ApiError(500, "InternalError", 'failed calling webhook "validate.kyverno.svc-fail": EOF')
        if ":latest" in json.dumps(body):
            raise ApiError(400, "BadRequest", DENIAL)
        raise ApiError(409, "AlreadyExists", "web already exists")


def rehearse_release(api: Any, image: str) -> None:
    deployment = {"metadata": {"name": "web"}, "spec": {"template": template(image)}}
    change = SpecChange("shop", "deployments", deployment, "template", template("web:2"))
    change.rehearse(Cluster(api, "test", "https://cluster.test").dry(), "strategic")


def test_a_release_is_skipped_if_the_account_cannot_prove_its_revert() -> None:
    with pytest.raises(Skipped, match=r"Kyverno.*revert a change of web.*allowed to create deployments in shop"):
        rehearse_release(ApiServer(may_create=False), "web:latest")
    rehearse_release(ApiServer(may_create=False, kyverno=False), "web:latest")


def test_a_dry_run_without_an_answer_proves_nothing() -> None:
    with pytest.raises(Skipped, match=r"Kyverno.*the dry run failed"):
        rehearse_release(ApiServer(webhook_is_down=True), "web:1")


def test_with_the_permission_only_a_release_that_ends_a_violation_is_skipped() -> None:
    with pytest.raises(NotAdmitted, match="disallow-latest-tag"):
        rehearse_release(ApiServer(), "web:latest")
    rehearse_release(ApiServer(), "web:1")
