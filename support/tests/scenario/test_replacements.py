"""A fault does not remove a pod that a newer admission policy would keep from coming back."""

import pytest

from holdfast.base.errors import Skipped
from holdfast.faults.pods import PodDeleted
from holdfast.faults.sizes import ScaledDown
from holdfast.kube import ApiError
from holdfast.scenario.guards import safety
from holdfast.scenario.guards.pod_data import guard
from holdfast.scenario.platform.workloads import PodLoss, Workload
from support.tests.discovery import arrangements as made
from support.tests.fakes.api_fake import FakeApi
from support.tests.runner.test_hits import PROFILE, world_of

DENIAL = 'admission webhook "vpol.validate.kyverno.svc-fail" denied the request: Running as root is not allowed.'
REMOVING = [PodDeleted(made.NS, "site-0"), ScaledDown(made.NS, "deployments", "site", ["site-0", "site-1"], 10)]


class Api(FakeApi):
    def __init__(self, status, message, *, kyverno=True):
        super().__init__()
        self.answer, self.kyverno, self.tried = ApiError(status, "", message), kyverno, []
        made.add_workload(self, "Deployment", "site", {}, 2, ephemeralContainers=[{"name": "debug"}])

    def send(self, method, path, query, body, *arguments):
        if method == "POST" and path.endswith("/pods"):
            assert query["dryRun"]
            self.tried.append(body)
            raise self.answer
        if path == "/apis/kyverno.io/v1":
            return b"{}" if self.kyverno else super().send(method, "/apis/missing/v1/a/b", query, body, *arguments)
        return super().send(method, path, query, body, *arguments)


@pytest.fixture(autouse=True)
def _without_data(monkeypatch):
    monkeypatch.setattr(guard, "data_at_risk", lambda *_: [])


def check(api, fault):
    world = world_of(api, PROFILE, "")
    safety.require_safe_fault(world, fault, world.the(Workload, "site").pods(), "no fault was injected")


@pytest.mark.parametrize("fault", REMOVING, ids=lambda fault: fault.kind)
def test_a_pod_that_would_not_be_admitted_again_is_not_removed(fault):
    with pytest.raises(Skipped, match=r"replacement for the pod site-\d.*Running as root"):
        check(Api(400, DENIAL), fault)


def test_such_a_pod_may_crash_because_it_stays():
    api = Api(400, DENIAL)
    site = world_of(api, PROFILE, "").the(Workload, "site")
    check(api, site.lost(site.pods()[0], PodLoss.CRASH))


@pytest.mark.parametrize(("status", "message"), [(409, "already exists"), (403, "exceeded quota: small")])
def test_one_pod_is_tried_as_its_controller_would_create_it(status, message):
    api = Api(status, message)
    check(api, REMOVING[1])
    (tried,) = api.tried
    assert tried["spec"].keys() == {"containers"}
    assert tried["metadata"].keys() == {"name", "labels", "ownerReferences"}


def test_without_the_permission_a_pod_is_removed_only_where_there_is_no_kyverno():
    api = Api(400, DENIAL, kyverno=False)
    api.forbidden.add(("create", "pods"))
    check(api, REMOVING[0])

    api.kyverno = True
    with pytest.raises(Skipped, match="allowed to create pods"):
        check(api, REMOVING[0])
