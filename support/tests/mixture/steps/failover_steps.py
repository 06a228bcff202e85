"""Steps of the mixture that leave the evidence of a failover, made up."""
# behave registers steps through decorators without annotations.
# mypy: disable-error-code="untyped-decorator"

from datetime import UTC, datetime
from typing import Any

from behave import given, then, when

from holdfast.facts.attach import attach_all, attach_measurements, attach_svg, attach_text
from holdfast.facts.metrics import LatencyStats
from holdfast.facts.outages import PublishedOutage
from holdfast.facts.timeline import DowntimeSpan, FaultTimeline, RequestBucket, RequestLane, TimelineEvent
from holdfast.report.diagnostics import collect_diagnostics
from holdfast.report.timeline.svg import draw_timeline


def chart(until: float) -> str:
    """The picture of an outage that ends at the given second."""
    buckets = []
    for second in range(-15, 45):
        failed = 20 if 0 <= second < until else 0
        buckets.append(RequestBucket(second, 20 - failed, failed, 0, 2.0 if failed else 0.02))
    timeline = FaultTimeline(
        [RequestLane("sales at the entrance", 1.0, buckets)],
        [TimelineEvent(0, "fault", "power cut")],
        [DowntimeSpan(f"Down: {until:.1f} s", 0, until)],
    )
    return draw_timeline(timeline, standalone=True)


def figures(until: float) -> None:
    """Attaches the chart's figures with what they depend on."""
    attach_svg("what the shoppers saw", chart(until))
    PublishedOutage("sales at the entrance", until - 0.45, until + 0.2, 30, tried=900).attach()
    LatencyStats("sales at the entrance", "in normal operation", 15.0, 0, {30: 290, 90: 10}).attach()
    rows = [
        ("Down for at least", f"{until - 0.45:.1f} s", "first to last failed sale, 20 attempts a second"),
        ("Down for at most", f"{until + 0.2:.1f} s", "last sale before to first sale that holds for 5 s"),
        ("Promised at most", "30 s", "JS-511"),
        ("Its settings allow", "29 s", "ttl 20 s + loop_wait 2 s + promotion 3 s + reconnect 2 s + readiness 2 s"),
        ("Confirmed sales", "968", "all found again on every member; password=hunter" + "22"),
        ("Led before, and now", "db-0 on holdfast-2, db-2 on holdfast-3", "timeline 3, then 4"),
    ]
    attach_measurements(rows)


@given("shoppers are buying in the shop")
def shoppers_are_buying(context: Any) -> None:
    """Attempts begin."""


@when("the machine of the database leader loses power")
def machine_loses_power(context: Any) -> None:
    """The fault."""
    attach_text("fault", "holdfast-2 powered off at 09:14:02, armed to return after 40 s")


@then('sales go on within "30 seconds"')
def sales_go_on(context: Any) -> None:
    """Kept."""
    figures(21.9)


@then("sales stand still for too long")
def sales_stand_still(context: Any) -> None:
    """Broken."""
    figures(36.4)
    attach_all(collect_diagnostics(FakeCluster(), "jewelry-shop"))
    raise AssertionError(
        "Sales stood still for at least 35.9 seconds; promised are at most 30.\n"
        "Last seen: 503 not_done from the entrance at 36.3 s; leader lease still held by jewelry-shop-db-0\n"
        "Timeline:  0.0 s lost jewelry-shop-db-0 | 0.3 s sales refused | 35.0 s jewelry-shop-db-2 leads\n"
        'Look at:   "what the shoppers saw", "log of jewelry-shop-db-2 / patroni"'
    )


class FakeCluster:
    """What diagnostics read, made up."""

    def now(self) -> datetime:
        """The time."""
        return datetime.now(UTC)

    def list(self, kind: str, namespace: str | None = None, labels: str = "", fields: str = "") -> list[dict[str, Any]]:
        """Two instances on two machines, one event."""
        status = {"containerStatuses": [{"name": "patroni", "ready": True, "restartCount": 0}], "phase": "Running"}
        spec = {"nodeName": "holdfast-3", "containers": [{"name": "patroni"}]}
        pod = {"metadata": {"name": "jewelry-shop-db-2"}, "spec": spec, "status": status}
        away = {"type": "Ready", "status": "Unknown", "reason": "NodeStatusUnknown"}
        node = {"metadata": {"name": "holdfast-2"}, "status": {"conditions": [away]}}
        return {"pods": [pod], "nodes": [node]}.get(kind, [])

    def logs(self, *_: Any, **__: Any) -> str:
        """Two lines, one with a secret."""
        return "INFO: promoted self to leader\nINFO: connecting with password=hunter" + "22\n"
