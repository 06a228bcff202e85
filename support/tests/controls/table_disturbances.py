"""Controls of a drain, of a primary that is cut off, and of a website whose store is silent."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from math import inf

from holdfast.base.waiting import SYSTEM_CLOCK
from holdfast.checks.maintenance import Drain
from holdfast.checks.rolling_drain import DrainResult, RollingDrain
from holdfast.checks.web.dependency.rest_of_website import RestOfWebsite
from holdfast.checks.workloads.fault_window import FaultWindow
from holdfast.faults.drain import NodeDrained
from holdfast.faults.node_agent.fault import JobSettings
from holdfast.kube import ApiError
from holdfast.profiles.observer import ObserverSection
from holdfast.scenario.incident import Incident
from holdfast.scenario.traffic import DIRECT, MINORITY
from holdfast.stores.common.isolated_member import MemberWriter
from holdfast.stores.postgres.failover import PostgresFailover
from holdfast.verdicts.attempts import Attempt
from holdfast_examples.jewelry_shop.binding.customers import SALES
from support.tests.checks.test_views import POD
from support.tests.controls.control import THING, Control, looked_at, thing
from support.tests.controls.customers import IN_EFFECT, NO_WORLD, attempts, customers, failover, happened, specified
from support.tests.fakes.jobs_fake import BUDGET

BESIDE = MemberWriter(MINORITY, POD.name, ["no synchronous replica"])


def drain(staying: dict[tuple[str, str], ApiError | None], ago: float = 20.0, took: float = 10.0) -> Drain:
    """Return a drain that started `ago` seconds ago. `staying` maps the remaining pods to their eviction errors."""
    fault, at = (
        NodeDrained(JobSettings("run", ObserverSection()), "two", "shop", ["site-0"], 480),
        SYSTEM_CLOCK.now() - ago,
    )
    fault._remaining_uids = dict.fromkeys(staying, "uid")
    fault.refused = {pod: error for pod, error in staying.items() if error}
    fault.emptied_at = 0.0 if any(map(fault.is_system_pod, staying)) else at + took
    return Drain(fault, at)


def drained(node: str, down_s: float = 0.0, **facts) -> DrainResult:
    """Return the result of one drain in a series, in which requests failed for `down_s` seconds."""
    endpoint = happened(Incident(NO_WORLD, customers(attempts(SALES, down_s)), None)).measure_endpoint(SALES, inf)
    return DrainResult(node, [endpoint], FaultWindow(300, 30.0, 0.0, 30), **facts)


def upgrade(*results: DrainResult) -> RollingDrain:
    return happened(RollingDrain(NO_WORLD, customers(attempts(SALES)), None, results=list(results)))


def cut_off(confirming: float) -> PostgresFailover:
    """Return a partition in which the isolated primary acknowledged writes for another `confirming` seconds."""
    return failover(attempts(DIRECT), beside=attempts(MINORITY, 90.0, IN_EFFECT + confirming))


def waited(seconds: float, found: Sequence[Attempt] = (), patience: float = 20.0) -> Incident:
    """Return an incident in which each failed request took `seconds` to fail."""
    asked = found or attempts(SALES, 5.0, IN_EFFECT)
    traffic = customers([attempt if attempt.ok else replace(attempt, end=attempt.start + seconds) for attempt in asked])
    specified(traffic, response_timeout_s=patience)
    return happened(Incident(NO_WORLD, traffic, None))


def page_requests(count: int, failed: int = 0) -> list[Attempt]:
    """Return `count` requests for a page, of which the first `failed` have failed."""
    return [Attempt("page", seq, seq, seq, seq, "fail" if seq < failed else "ok") for seq in range(count)]


CONTROLS: dict[str, Control] = {
    "rest of the website": looked_at(
        "rest_of_website.observe",
        RestOfWebsite("prices", "/", page_requests(150)),
        RestOfWebsite("prices", "/", page_requests(150, failed=1)),
    ),
    "emptied machine": Control(THING, lambda: drain({}), lambda: drain({("shop", "site-0"): BUDGET})),
    "cluster upgrade": thing(
        upgrade(drained("two", 5.0, moved_stores=["orders"]), drained("three")),
        upgrade(drained("two", 5.0), drained("three")),
    ),
    "leader that is cut off": thing(cut_off(20.0), cut_off(50.0), BESIDE),
    "wait for an answer": thing(waited(3.0), waited(11.0)),
}
