"""budmodel: the catalogue of models, and what is known of those in the cloud."""

import hashlib

from pydantic import BaseModel
from ref_common import pages
from ref_common.web import Service
from starlette.requests import Request
from starlette.responses import Response

from bud_stack import web
from bud_stack.engine import FIRST_WORD_S, Card
from bud_stack.settings import Trusted
from bud_stack.web import Json

CARDS = {
    card.name.removeprefix("bud/"): card
    for card in (
        Card(name="bud/echo-small"),
        Card(name="bud/echo-other"),
        Card(name="bud/echo-spare"),  # for whoever wants to remove one
        Card(name="bud/echo-slow", capacity=1, tokens_per_second=80),  # so slow that the machine's speed hardly matters
        Card(name="bud/echo-late", start_s=6),  # long enough to do something meanwhile
        Card(name="bud/echo-large"),
        Card(name="bud/echo-never-ready", defect="never-ready"),
        Card(name="bud/echo-crash", defect="crash"),
        Card(name="bud/echo-mute", defect="mute"),
        Card(name="bud/echo-damaged"),
    )
}
USUAL, LARGE = (20, 64), (4000, 65_536)  # millicores and MiB of an instance; the second fits nowhere


class ModelService(Trusted):
    """Of this program."""

    service_name: str = "budmodel"
    port: int = 3004


class Origin(BaseModel):
    """Where a model in the cloud comes from."""

    model_uri: str


def _described(name: str, card: Card) -> Json:
    processor, memory = LARGE if name == "echo-large" else USUAL
    whole = card.model_dump_json() + (" as it was before the damage" if name == "echo-damaged" else "")
    return {
        "name": name,
        "uri": card.name,
        "card_sha256": hashlib.sha256(whole.encode()).hexdigest(),
        "need_cpu_m": processor,
        "need_memory_mi": memory,
        "capacity": card.capacity,
        "tokens_per_second": card.tokens_per_second,
        "ttft_ms": FIRST_WORD_S * 1000,  # milliseconds
    }


async def catalogue(_request: Request) -> Json:
    """Every model that can be deployed, with what it needs and what it can."""
    return {"models": [_described(name, card) for name, card in CARDS.items()]}


async def artefact(request: Request) -> Response:
    """The model itself, byte for byte."""
    if (card := CARDS.get(request.path_params["name"])) is None:
        raise web.not_found("model")
    return Response(card.model_dump_json(), media_type="application/octet-stream")


async def extract(request: Request) -> Json:
    """What its maker says of a model in the cloud; the only maker is called ref."""
    uri = (await pages.read(request, Origin)).model_uri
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
