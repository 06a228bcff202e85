"""Checks that the services publish Prometheus metrics, whatever they call them."""

from __future__ import annotations

from holdfast import ComplaintMatcher, World, expect, without_complaints
from holdfast_examples.common.binding import telemetry
from holdfast_examples.common.binding.responses import describe_status
from holdfast_examples.hello_dd.binding.store import GATEWAY, PRICE, STOCK


def require_request_metrics(world: World) -> None:
    """Raise Broken unless the gateway and both services publish metrics about their requests."""
    published: ComplaintMatcher[list[str]] = without_complaints("metrics about requests from every service", list)
    expect(_missing_metrics(world), published, "A service publishes no metrics about its requests")


def _missing_metrics(world: World) -> list[str]:
    """Describe what is missing. One pod of a service is enough, because a new pod may not have had a request yet."""
    system = world.installation
    problems = []
    for workload in (GATEWAY, STOCK, PRICE):
        names: list[str] = []
        for pod in system.parts.ready_pods(workload):
            response = system.pod_client(pod, workload).send("GET", "/metrics")
            if response.status == 200:
                names.extend(name for (name, _), value in telemetry.series_in(response).items() if value > 0)
            else:
                problems.append(f"/metrics of {pod.name} {describe_status(response)}")
        if not any("request" in name and not name.startswith("promhttp_") for name in names):  # that counts scrapes
            problems.append(f"no metric of the {workload} has counted a request")
    return problems
