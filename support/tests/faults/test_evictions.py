"""Only a disruption budget's own refusal counts; the answers are those of an API server, through the real client."""

from __future__ import annotations

import json
from dataclasses import replace
from http.server import BaseHTTPRequestHandler
from typing import Any

import pytest

from holdfast.base.errors import Unknown
from holdfast.checks.workloads.replacement import EvictionResults, Evictions, allows_one_eviction_at_a_time
from holdfast.faults import pods
from holdfast.faults.proof import FaultFailed
from holdfast.kube.authentication import CredentialProvider
from holdfast.kube.client import Cluster
from holdfast.kube.kubeconfig import KubeContext
from holdfast.kube.transport import ApiTransport
from support.tests.explained import raises_explained
from support.tests.fakes.certificates import running_http_server

Json = dict[str, Any]
GRANTED: Json = {"kind": "Status", "code": 201}
THROTTLED: Json = {"kind": "Status", "code": 429, "message": "Too many requests, please try again later."}
VIOLATES = "Cannot evict pod as it would violate the pod's disruption budget."


def of_budget(message: str) -> Json:
    return THROTTLED | {
        "message": VIOLATES,
        "details": {"causes": [{"reason": "DisruptionBudget", "message": message}]},
    }


REFUSED = of_budget("The disruption budget site needs 1 healthy pods and has 1 currently")
UNDECIDED = of_budget("The disruption budget site is still being processed by the server.")


def evicted(*answers: Json) -> pods.PodsEvicted:
    """Two pods are asked for; the last answer is given again and again."""
    left = list(answers)

    class Api(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            self.rfile.read(int(self.headers["Content-Length"]))
            answer = left.pop(0) if len(left) > 1 else left[0]
            self.send_response(answer["code"])
            self.end_headers()
            self.wfile.write(json.dumps(answer).encode())

    fault = pods.PodsEvicted("shop", ["a", "b"])
    with running_http_server(Api, None) as port:
        access = KubeContext("test", {"server": f"http://127.0.0.1:{port}"}, {"token": "good"})
        fault.inject(Cluster(ApiTransport(access, CredentialProvider(access)), "test", ""))
    return fault


@pytest.mark.parametrize(
    ("answers", "refused", "delayed"),
    [
        ([GRANTED, REFUSED], {"b": VIOLATES}, set()),
        ([GRANTED, THROTTLED, REFUSED], {"b": VIOLATES}, {"b"}),
        ([GRANTED, THROTTLED, GRANTED], {}, {"b"}),
        ([THROTTLED, GRANTED, REFUSED], {"b": VIOLATES}, {"a"}),
        ([UNDECIDED, GRANTED], {}, {"a"}),
    ],
)
def test_a_429_without_a_budgets_decision_is_retried(answers: list[Json], refused: Json, delayed: set[str]) -> None:
    fault = evicted(*answers)
    assert (fault.refused, fault.delayed) == (refused, delayed)


def test_throttling_that_lasts_is_no_refusal(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(pods, "_EVICTION_RETRY_TIMEOUT_S", 0.1)
    with pytest.raises(FaultFailed, match="429, although no PodDisruptionBudget has refused it"):
        evicted(GRANTED, THROTTLED)


def kept(asked: Evictions) -> bool:
    return allows_one_eviction_at_a_time().matches(EvictionResults([asked], ["site"]))


def test_a_refusal_without_a_budget_never_passes() -> None:
    asked = Evictions("site", "a", "b", "", VIOLATES, 1)
    assert kept(asked)
    with raises_explained(Unknown, headline="no PodDisruptionBudget covers it"):
        kept(replace(asked, budgets=0))


def test_a_delayed_second_eviction_fails_only_without_a_budget() -> None:
    asked = Evictions("site", "a", "b", "", "", 0, second_delayed=True)
    assert not kept(asked)
    with raises_explained(Unknown, headline="a may.*replaced"):
        kept(replace(asked, budgets=1))
