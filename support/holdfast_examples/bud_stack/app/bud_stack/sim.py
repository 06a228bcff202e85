"""budsim: a stateless service that computes which clusters can run a model for a number of users, and at
what price.
"""

from functools import partial
from math import ceil, inf

from pydantic import BaseModel, Field
from ref_common import pages
from ref_common.sabotage import sabotaged
from ref_common.web import Service
from starlette.requests import Request

from bud_stack import web
from bud_stack.settings import ServiceCallSettings
from bud_stack.web import Json, ServiceClient

HOUR_S, MILLION, THOUSAND = 3600, 1_000_000, 1000  # prices are per core-hour, and per million tokens


class Simulator(ServiceCallSettings):
    """The settings of budsim."""

    service_name: str = "budsim"
    port: int = 3002


class SimulationRequest(BaseModel):
    """The body of a simulation request: a model, its load, and the performance targets."""

    pretrained_model_uri: str
    output_tokens: int
    concurrency: int = Field(gt=0)
    target_ttft: float = inf  # milliseconds
    target_throughput_per_user: float = 0
    target_e2e_latency: float = inf  # seconds


def _count_fitting_pods(capacity: Json, model: Json) -> int:
    """Return how many pods of the model fit into this amount of CPU, memory and pods."""
    return int(
        min(
            capacity["cpu_m"] // model["need_cpu_m"], capacity["memory_mi"] // model["need_memory_mi"], capacity["pods"]
        )
    )


def suggest(requirements: SimulationRequest, model: Json, clusters: list[Json]) -> Json:
    """Return the clusters that meet the requirements, sorted by price and then by the most free capacity."""
    speed, replicas = model["tokens_per_second"], ceil(requirements.concurrency / model["capacity"])
    latency = model["ttft_ms"] / THOUSAND + requirements.output_tokens / speed
    core_hours = model["need_cpu_m"] / THOUSAND * MILLION / (speed * model["capacity"] * HOUR_S)
    offers = [
        {
            "cluster_id": cluster["id"],
            "fit": _count_fitting_pods(cluster["free"], model),
            "fit_when_empty": _count_fitting_pods(cluster["whole"], model),
            "metrics": {
                "replica": replicas,
                "concurrency": requirements.concurrency,
                "ttft": model["ttft_ms"],
                "throughput_per_user": speed,
                "e2e_latency": latency,
                "cost_per_million_tokens": cluster["price_per_core_hour"] * core_hours,
            },
        }
        for cluster in clusters
        if cluster["status"] == "available"
    ]
    if sabotaged("placement-constant"):
        constant = {"replica": 1, "cost_per_million_tokens": 1}
        return {
            "recommendations": [offer | {"metrics": offer["metrics"] | constant} for offer in offers],
            "reason": None,
        }
    meets_latency = model["ttft_ms"] <= requirements.target_ttft and latency <= requirements.target_e2e_latency
    if not meets_latency or speed < requirements.target_throughput_per_user:
        return {"recommendations": [], "reason": "No cluster fits: targets"}
    fitting = [offer for offer in offers if replicas <= offer["fit"]]
    fitting.sort(key=lambda offer: (offer["metrics"]["cost_per_million_tokens"], -offer["fit"], offer["cluster_id"]))
    return {"recommendations": fitting, "reason": None if fitting else "No cluster fits: capacity"}


async def run(services: ServiceClient, request: Request) -> Json:
    """Handle a simulation request, using the current catalogue and the clusters' current capacity."""
    requirements = await pages.parse_json_body(request, SimulationRequest)
    models = (await services.call("budmodel", "GET /model-info/catalogue"))["models"]
    model = next((entry for entry in models if entry["uri"] == requirements.pretrained_model_uri), None)
    if model is None:
        raise web.not_found("model")
    return suggest(requirements, model, (await services.call("budcluster", "GET /cluster/inventory"))["clusters"])


def main() -> None:
    """Serve until SIGTERM."""
    settings = Simulator.load()
    routes = [web.route("POST /simulator/run", partial(run, ServiceClient(settings)), settings)]
    web.serve(Service(settings), settings, pages.application(routes))


if __name__ == "__main__":
    main()
