"""Compares the components' Prometheus metrics with what the scenario has done."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from holdfast import Unknown, World
from holdfast_examples.common.binding import telemetry
from holdfast_examples.common.binding.capabilities import require_capabilities
from holdfast_examples.persys_cloud.binding.checks import CloudCheck
from holdfast_examples.persys_cloud.binding.cloud import RUNNING, Cloud, cloud_of
from holdfast_examples.persys_cloud.binding.operating.order_traffic import ORDER_PATH
from holdfast_examples.persys_cloud.binding.records import WORKLOADS
from holdfast_examples.persys_cloud.binding.settings import AGENT, DATABASE, DNS, GATEWAY, PROGRAMS, SCHEDULER
from holdfast_examples.persys_cloud.binding.tls_requests import TlsEndpoint

ALL_COMPONENTS = (*PROGRAMS, DATABASE, DNS)
_MAX_SCRAPE_S = 2.0  # the promised response time of /metrics
_MAX_NEW_SERIES = 10  # per metric and pod; a route or an outcome adds a series when it first occurs
_REQUIRED_METRICS = {DATABASE: "etcd_server_has_leader", DNS: "coredns_dns_requests_total"}
_ACCURATE = CloudCheck("metrics that match the scenario's activity exactly", "The metrics do not match what happened")
_BOUNDED = CloudCheck("no time series for individual workloads", "The number of metrics grows with every workload")


@dataclass(frozen=True, slots=True)
class MetricsSnapshot:
    """The metrics of several pods, keyed by (component, pod name), and the seconds that the slowest scrape took."""

    by_pod: Mapping[tuple[str, str], telemetry.Series] = field(repr=False)
    slowest_scrape_s: float = 0.0

    def series(self, part: str, name: str, *label_values: str) -> list[tuple[Mapping[str, str], float]]:
        """Return (labels, value) for each series of a component's metric that has all the given label values."""
        pages = (page for (component, _), page in self.by_pod.items() if component == part)
        samples = telemetry.samples_of(name, pages)
        return [(labels, value) for labels, value in samples if set(label_values) <= set(labels.values())]

    def total(self, part: str, name: str, *label_values: str) -> float:
        """Return the sum, over a component's pods, of a metric's series that have all the given label values."""
        return sum(value for _, value in self.series(part, name, *label_values))

    def requests_to(self, part: str, path: str) -> float:
        """Return the sum of a component's metrics *requests_total that have this path as a label."""
        names: set[str] = set()
        for page in self.by_pod.values():
            names.update(name for name, _ in page if name.endswith("requests_total"))
        return sum(self.total(part, name, path) for name in names)

    def labels(self, part: str, name: str) -> set[str]:
        """Return every label value that occurs in a component's metric."""
        values: set[str] = set()
        for labels, _ in self.series(part, name):
            values.update(labels.values())
        return values


def scrape_metrics(cloud: Cloud, parts: Sequence[str]) -> MetricsSnapshot:
    """Scrape /metrics from every ready pod of these components. Raise Unknown if a scrape fails."""
    keys = []
    requests = []
    for part in parts:
        for pod in cloud.parts.ready_pods(part):
            if part == DNS:
                endpoint = TlsEndpoint(f"http://{pod.ip}:{cloud.own.dns_figures_port}")
            else:
                endpoint = cloud.http_endpoint(part, pod)
            keys.append((part, pod.name))
            requests.append(endpoint.build_request("GET", "/metrics"))
    responses = cloud.send_all(requests)
    for (_, pod_name), response in zip(keys, responses, strict=True):
        if response.status != 200:
            raise Unknown(f"cannot read the metrics of {pod_name}: {response}")
    pages = {key: telemetry.series_in(response) for key, response in zip(keys, responses, strict=True)}
    return MetricsSnapshot(pages, max((response.seconds for response in responses), default=0.0))


@dataclass(slots=True)
class MetricsBaseline:
    """A baseline of the metrics, the number of responses recorded by then, and the repairs expected since."""

    before: MetricsSnapshot | None = None
    response_count: int = 0
    repairs: Counter[str] = field(default_factory=Counter)


def get_baseline(world: World) -> MetricsBaseline:
    """Return the scenario's metrics baseline, creating an empty one if there is none."""
    baseline = world.things.find(MetricsBaseline) or MetricsBaseline()
    world.things.put(baseline)
    return baseline


def record_baseline(world: World) -> None:
    """Scrape the metrics of all components, and store them as the baseline for later steps."""
    cloud = cloud_of(world)
    world.things.put(MetricsBaseline(scrape_metrics(cloud, ALL_COMPONENTS), len(cloud.responses)))


@dataclass(frozen=True, slots=True)
class MetricsComparison:
    """The metrics before and after the scenario's activity, with the expected counter increases and gauge values.

    The expectations are keyed by (component, metric name, label values...).
    """

    before: MetricsSnapshot
    after: MetricsSnapshot
    expected_increases: Mapping[tuple[str, ...], int]
    expected_gauges: Mapping[tuple[str, ...], int]
    prefix: str  # of the ids of the scenario's workloads

    def complaints(self) -> Iterator[str]:
        """Yield a problem for each metric that is missing or has the wrong value, and for a slow scrape."""
        for selector, expected in {**self.expected_increases, **self.expected_gauges}.items():
            part = selector[0]
            metric = " ".join(selector[1:])
            actual = self.after.total(*selector)
            if selector in self.expected_increases:
                actual -= self.before.total(*selector)
            if not self.after.series(*selector):
                yield f"the {part} does not export the metric {metric}"
            elif actual != expected:
                yield f"the {part}'s metric {metric} counted {actual:g} instead of {expected}"
        for part, metric in _REQUIRED_METRICS.items():
            if not self.after.series(part, metric):
                yield f"the {part} does not export the metric {metric}"
        if self.after.slowest_scrape_s > _MAX_SCRAPE_S:
            yield f"reading the metrics took {self.after.slowest_scrape_s:.1f} s; the limit is {_MAX_SCRAPE_S:g} s"

    def order_count_problems(self) -> Iterator[str]:
        """Yield a problem for each component without metrics, and unless some counter shows each order, by its path."""
        for part in ALL_COMPONENTS:
            if not any(page for (component, _), page in self.after.by_pod.items() if component == part):
                yield f"the {part} exports no metric"
        orders = self.expected_increases[GATEWAY, "http_requests_total", ORDER_PATH]
        for part in (GATEWAY, SCHEDULER):
            counted = self.after.requests_to(part, ORDER_PATH) - self.before.requests_to(part, ORDER_PATH)
            if counted != orders:
                yield f"the {part}'s metrics counted {counted:g} orders instead of {orders}"

    def cardinality_problems(self) -> Iterator[str]:
        """Yield a problem for each gateway, scheduler or agent metric that gains time series with each workload."""
        for (part, pod), page in self.after.by_pod.items():
            if part not in PROGRAMS:
                continue
            new_series = page.keys() - self.before.by_pod.get((part, pod), {}).keys()
            unbounded = {name for name, labels in new_series if self.prefix in labels}
            new_per_metric = Counter(name for name, _ in new_series if not name.endswith("_bucket"))
            unbounded |= {name for name, count in new_per_metric.items() if count > _MAX_NEW_SERIES}
            for name in sorted(unbounded):
                yield f"every workload adds new series to the metric {name} of {pod}"


def compare_metrics(world: World) -> MetricsComparison:
    """Scrape the metrics again, and work out their expected values. Raise Unknown if there is no baseline."""
    cloud, baseline = cloud_of(world), get_baseline(world)
    if baseline.before is None:
        raise Unknown("no earlier step has read the metrics, so there is no baseline to compare with")
    orders = [response for response in cloud.responses[baseline.response_count :] if response.path == ORDER_PATH]
    outcome_by_flag = {True: "repeated", False: "accepted"}
    outcomes = Counter(outcome_by_flag.get(response.json_field("repeated"), "refused") for response in orders)
    rises: dict[tuple[str, ...], int] = {(GATEWAY, "http_requests_total", ORDER_PATH): len(orders)}
    for outcome in ("accepted", "repeated", "refused"):
        rises[SCHEDULER, "prow_scheduler_orders_total", outcome] = outcomes[outcome]
    for action, count in baseline.repairs.items():
        rises[SCHEDULER, "prow_scheduler_reconciliation_actions_total", action] = count
    running = sum(container.running for container in cloud.engines.containers() if container.workload)
    recorded_running = sum(record["status"] == RUNNING for record in cloud.records.read(WORKLOADS).values())
    levels: dict[tuple[str, ...], int] = {
        (SCHEDULER, "prow_scheduler_workloads", RUNNING): recorded_running,
        (AGENT, "persys_agent_containers", "running"): running,
    }
    return MetricsComparison(baseline.before, scrape_metrics(cloud, ALL_COMPONENTS), rises, levels, cloud.prefix)


def compare_example_metrics(world: World) -> MetricsComparison:
    """Compare the metrics by the example's names. Skip the scenario if the installation has others."""
    require_capabilities(world.installation.profile, "cloud_telemetry")
    return compare_metrics(world)


def assert_metrics_match_activity(world: World) -> None:
    """Wait until the metrics show exactly the scenario's requests, workloads and repairs, or raise Broken."""
    _ACCURATE.assert_eventually(world, lambda: compare_example_metrics(world).complaints())


def assert_orders_counted(world: World) -> None:
    """Wait until all components export metrics and those count the scenario's orders, or raise Broken."""
    _ACCURATE.assert_eventually(world, lambda: compare_metrics(world).order_count_problems())


def assert_no_new_series(world: World) -> None:
    """Raise Broken if the number of time series grows with the number of workloads."""
    _BOUNDED.assert_now(compare_metrics(world).cardinality_problems())
