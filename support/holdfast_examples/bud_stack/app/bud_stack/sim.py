"""budsim: which clusters can carry a model for so many users, and at what price. It keeps nothing."""

from functools import partial
from math import ceil, inf

from pydantic import BaseModel, Field
from ref_common import pages
from ref_common.sabotage import sabotaged
from ref_common.web import Service
from starlette.requests import Request

from bud_stack import web
from bud_stack.settings import Trusted
from bud_stack.web import Json, Others

HOUR_S, MILLION, THOUSAND = 3600, 1_000_000, 1000  # prices are for an hour of a core, and for a million tokens


class Simulator(Trusted):
    """Of this program."""

    service_name: str = "budsim"
    port: int = 3002


class Wish(BaseModel):
    """What somebody wants of a model."""

    pretrained_model_uri: str
    output_tokens: int
    concurrency: int = Field(gt=0)
    target_ttft: float = inf  # milliseconds
    target_throughput_per_user: float = 0
    target_e2e_latency: float = inf  # seconds


def _instances(room: Json, model: Json) -> int:
    """For how many there is room."""
    return int(min(room["cpu_m"] // model["need_cpu_m"], room["memory_mi"] // model["need_memory_mi"], room["pods"]))


def suggest(wish: Wish, model: Json, clusters: list[Json]) -> Json:
    """The cheapest first; of equally cheap ones that with the most room."""
    speed, replicas = model["tokens_per_second"], ceil(wish.concurrency / model["capacity"])
    latency = model["ttft_ms"] / THOUSAND + wish.output_tokens / speed
    core_hours = model["need_cpu_m"] / THOUSAND * MILLION / (speed * model["capacity"] * HOUR_S)
    offers = [
        {
            "cluster_id": one["id"],
            "fit": _instances(one["free"], model),
            "fit_when_empty": _instances(one["whole"], model),
            "metrics": {
                "replica": replicas,
                "concurrency": wish.concurrency,
                "ttft": model["ttft_ms"],
                "throughput_per_user": speed,
                "e2e_latency": latency,
                "cost_per_million_tokens": one["price_per_core_hour"] * core_hours,
            },
        }
        for one in clusters
        if one["status"] == "available"
    ]
    if sabotaged("placement-constant"):
        constant = {"replica": 1, "cost_per_million_tokens": 1}
        return {"recommendations": [one | {"metrics": one["metrics"] | constant} for one in offers], "reason": None}
    quick = model["ttft_ms"] <= wish.target_ttft and latency <= wish.target_e2e_latency
    if not quick or speed < wish.target_throughput_per_user:
        return {"recommendations": [], "reason": "No cluster fits: targets"}
    fitting = [one for one in offers if replicas <= one["fit"]]
    fitting.sort(key=lambda one: (one["metrics"]["cost_per_million_tokens"], -one["fit"], one["cluster_id"]))
    return {"recommendations": fitting, "reason": None if fitting else "No cluster fits: capacity"}


async def run(others: Others, request: Request) -> Json:
    """With the catalogue and the clusters as they are now."""
    wish = await pages.read(request, Wish)
    models = (await others.ask("budmodel", "GET /model-info/catalogue"))["models"]
    if (model := next((one for one in models if one["uri"] == wish.pretrained_model_uri), None)) is None:
        raise web.not_found("model")
    return suggest(wish, model, (await others.ask("budcluster", "GET /cluster/inventory"))["clusters"])


def main() -> None:
    """Serve until SIGTERM."""
    settings = Simulator.load()
    routes = [web.route("POST /simulator/run", partial(run, Others(settings)), settings)]
    web.serve(Service(settings), settings, pages.application(routes))


if __name__ == "__main__":
    main()
