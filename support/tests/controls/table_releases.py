"""Controls of releases, of instances that hang, and of maintenance."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.workloads.hung_pod import HungPod
from holdfast.checks.workloads.replacement import EvictionResults
from holdfast.checks.workloads.rollout import Release, Rollout
from holdfast.observer.clients.http import HttpResponse
from holdfast.scenario.platform.workloads import Pod
from holdfast_examples.jewelry_shop.binding.customers import ITEM_READS
from holdfast_examples.jewelry_shop.binding.sales.exports import LongRequests
from support.tests.checks.test_workloads import ASKED, LONG, OTHER, PARTS, POD, system_of
from support.tests.controls.control import THING, Control, fake, thing
from support.tests.controls.customers import INJECTION, attempts, customers

# ---------------------------------------------------------------- releases

STORY = Release(fake(), INJECTION, 0.0, [POD, OTHER], 2, "2.0.0")
NEW = [replace(pod, name=f"{pod.name}-new", uid=f"{pod.uid}-new", ip=f"{pod.ip}0") for pod in (POD, OTHER)]
GOING_ON, COMPLETE, STUCK = "ReplicaSetUpdated", "NewReplicaSetAvailable", "ProgressDeadlineExceeded"


def rollout(reason: str, pods: Sequence[Pod], serving: Sequence[Pod] = ()) -> Rollout:
    """The application as it is rolled out: of these instances, all of them or those `serving` in service."""
    counts = dict.fromkeys(("replicas", "updatedReplicas", "availableReplicas"), 2)
    status = {"observedGeneration": 1, "conditions": [{"type": "Progressing", "reason": reason}], **counts}
    body = {"metadata": {"generation": 1}, "spec": {"replicas": 2}, "status": status}
    return Rollout(body, pods, frozenset(pod.ip for pod in serving or pods))


def instance(version: str) -> Any:
    """Return a fake client of a pod whose health endpoint reports this version."""
    return fake(send=lambda *_, **__: HttpResponse("GET", "/health/", 200, f'{{"version": "{version}"}}'))


OLD = [POD, OTHER]
RELEASED: dict[str, Any] = {
    "installation.parts.ready_pods": NEW,
    "installation.parts.state": fake(wanted=2),
    "rollout.ready_endpoint_ips": {pod.ip for pod in NEW},
}


def looked(well: Rollout, broken: Rollout, **beside: Any) -> Control:
    """Return a control that replaces the observed state of a rollout."""
    return Control("rollout.read_rollout", lambda: well, lambda: broken, (STORY,), beside)


def long_requests(last: HttpResponse) -> LongRequests:
    """Return two long requests to one pod. The second got the response `last`."""
    made = LongRequests(fake(), fake(stock_items=[None] * 20), [POD])
    made.responses = {POD.name: [LONG, last]}
    return made


# ---------------------------------------------------------------- an instance that hangs


def hanging(*serving: str) -> HungPod:
    """An instance that hangs since a moment ago; requests go to these addresses."""
    ready = [{"addresses": [address], "conditions": {"ready": True}} for address in serving]
    now = SYSTEM_CLOCK.now()
    return HungPod(system_of(endpointslices=[{"endpoints": ready}]), POD, INJECTION, now, now)


def back(restarts: int) -> list[Pod]:
    """The instance that hung, after so many restarts."""
    return [replace(POD, restarts=restarts), OTHER]


def looks(away: float) -> Any:
    """Return reads that failed for a minute on the hung pod, and for `away` seconds on the other pod."""
    found = [*attempts(f"{ITEM_READS}-0", 60.0), *attempts(f"{ITEM_READS}-1", away)]
    made = customers(found, instances=[POD.name, OTHER.name])
    made.leading = f"{ITEM_READS}-0"
    return made


CONTROLS: dict[str, Control] = {
    "complete release": looked(
        rollout(COMPLETE, NEW), rollout(GOING_ON, NEW), **RELEASED, **{"installation.pod_client": instance("2.0.0")}
    ),
    "released version": Control(
        "installation.pod_client",
        lambda: instance("2.0.0"),
        lambda: instance("1.0.0"),
        (STORY,),
        {**RELEASED, "rollout.read_rollout": rollout(COMPLETE, NEW)},
    ),
    "long requests": thing(long_requests(LONG), long_requests(replace(LONG, text="sku\nRING\n"))),
    "report of a stuck release": looked(rollout(STUCK, [*OLD, NEW[0]], OLD), rollout(GOING_ON, [*OLD, NEW[0]], OLD)),
    "service during a stuck release": looked(
        rollout(STUCK, [*OLD, NEW[0]], OLD),
        rollout(STUCK, [*OLD, NEW[0]], [POD, NEW[0]]),
        **{"installation.pod_client": fake(send=lambda *_, **__: HttpResponse("GET", "/health/ready/", 503, "{}"))},
    ),
    "remains of a release": looked(rollout(COMPLETE, OLD), rollout(COMPLETE, [*OLD, NEW[0]], OLD)),
    "instances after a release": looked(rollout(COMPLETE, OLD), rollout(COMPLETE, [POD, replace(OTHER, restarts=1)])),
    "service of a hanging instance": Control(THING, lambda: hanging(OTHER.ip), lambda: hanging(POD.ip, OTHER.ip)),
    "return of a hanging instance": Control(
        "installation.parts.pods",
        lambda: back(1),
        lambda: back(2),
        (hanging(),),
        {"hung_pod.ready_endpoint_ips": {POD.ip, OTHER.ip}, "installation.health_checks.__getitem__": lambda *_: ""},
    ),
    "return of an instance of a website": Control(
        "installation.parts.pods",
        lambda: back(1),
        lambda: back(2),
        (hanging(),),
        {"hung_pod.ready_endpoint_ips": {POD.ip, OTHER.ip}, "installation.health_checks.__getitem__": lambda *_: ""},
    ),
    "looks at the other instances": thing(looks(0.0), looks(1.0), hanging()),
    "maintenance of each part": thing(
        EvictionResults(ASKED, PARTS), EvictionResults([replace(ASKED[0], second_refused=""), *ASKED[1:]], PARTS)
    ),
}
