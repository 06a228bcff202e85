"""budmodel: serves the catalogue of deployable models, and information about cloud models."""

import hashlib

from pydantic import BaseModel
from ref_common import pages
from ref_common.web import Service
from starlette.requests import Request
from starlette.responses import Response

from bud_stack import web
from bud_stack.engine import FIRST_TOKEN_S, Card
from bud_stack.settings import ServiceCallSettings
from bud_stack.web import Json

CARDS = {
    card.name.removeprefix("bud/"): card
    for card in (
        Card(name="bud/echo-small"),
        Card(name="bud/echo-other"),
        Card(name="bud/echo-spare"),  # for the scenario that removes a model
        Card(name="bud/echo-slow", capacity=1, tokens_per_second=80),  # so slow that the node's speed hardly matters
        Card(name="bud/echo-late", start_s=6),  # long enough to inject a fault while it starts
        Card(name="bud/echo-large"),
        Card(name="bud/echo-never-ready", defect="never-ready"),
        Card(name="bud/echo-crash", defect="crash"),
        Card(name="bud/echo-mute", defect="mute"),
        Card(name="bud/echo-damaged"),
    )
}
USUAL, LARGE = (20, 64), (4000, 65_536)  # a pod's millicores and MiB; the large one fits into no cluster


class ModelService(ServiceCallSettings):
    """The settings of budmodel."""

    service_name: str = "budmodel"
    port: int = 3004


class Origin(BaseModel):
    """The body of a request for information about a cloud model."""

    model_uri: str


def _catalogue_entry(name: str, card: Card) -> Json:
    """Return a model's catalogue entry. The model "echo-damaged" deliberately gets a wrong checksum."""
    millicores, memory = LARGE if name == "echo-large" else USUAL
    checksummed = card.model_dump_json() + (" as it was before the damage" if name == "echo-damaged" else "")
    return {
        "name": name,
        "uri": card.name,
        "card_sha256": hashlib.sha256(checksummed.encode()).hexdigest(),
        "need_cpu_m": millicores,
        "need_memory_mi": memory,
        "capacity": card.capacity,
        "tokens_per_second": card.tokens_per_second,
        "ttft_ms": FIRST_TOKEN_S * 1000,
    }


async def catalogue(_request: Request) -> Json:
    """List the deployable models, with their resource needs and their performance."""
    return {"models": [_catalogue_entry(name, card) for name, card in CARDS.items()]}


async def artefact(request: Request) -> Response:
    """Return a model's file for download."""
    if (card := CARDS.get(request.path_params["name"])) is None:
        raise web.not_found("model")
    return Response(card.model_dump_json(), media_type="application/octet-stream")


async def extract(request: Request) -> Json:
    """Return the description of a cloud model. Only URIs that start with "ref/" are known."""
    uri = (await pages.parse_json_body(request, Origin)).model_uri
    author, _, name = uri.partition("/")
    if author != "ref" or not name:
        raise web.not_found("model")
    modality = ["text_input", "text_output"]
    return {"model_info": {"author": author, "description": name, "uri": uri, "modality": modality, "tags": []}}


def main() -> None:
    """Serve until SIGTERM."""
    settings = ModelService.load()
    routes = [
        web.route("GET /model-info/catalogue", catalogue, settings),
        web.route("GET /model-info/artefacts/{name}", artefact, settings),
        web.route("POST /model-info/cloud-model/extract", extract, settings),
    ]
    web.serve(Service(settings), settings, pages.application(routes))


if __name__ == "__main__":
    main()
