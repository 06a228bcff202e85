"""A deployed model: its answers follow from its name and the question, and it counts every question."""

import asyncio
import hashlib
import sys
import time
from collections import Counter
from typing import Literal

from pydantic import BaseModel, Field
from ref_common import pages
from ref_common.errors import Refusal
from ref_common.web import Service
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from bud_stack.settings import Listening

FIRST_WORD_S = 0.02  # before the first word of an answer
HANG_S = 60  # longer than anybody waits
CRASH_S = 1  # after its start, for a model that crashes


class Card(BaseModel):
    """Everything that there is to a model."""

    name: str
    capacity: int = 4  # questions at a time
    tokens_per_second: int = 200
    start_s: float = 2
    defect: Literal["", "never-ready", "crash", "mute"] = ""


class Engine(Listening):
    """Of this program."""

    service_name: str = "engine"
    port: int = 8000
    card: Card


class Said(BaseModel):
    """One message of a conversation."""

    content: str


class Question(BaseModel):
    """The last message is answered."""

    messages: list[Said] = Field(min_length=1)
    max_tokens: int = Field(16, ge=1, le=512)  # words: a short answer, and one of some seconds


class Model:
    """One instance."""

    def __init__(self, settings: Engine) -> None:
        self._card, self._pod, self._begun = settings.card, settings.pod_name, time.monotonic()
        self._places, self._counted = asyncio.Semaphore(settings.card.capacity), Counter[str]()

    async def why_not_ready(self) -> str:
        """Empty as soon as it has started."""
        starting = time.monotonic() - self._begun < self._card.start_s or self._card.defect == "never-ready"
        return "the model is being loaded" if starting else ""

    async def answer(self, request: Request) -> Response:
        """A question that begins with #fail is answered with an error, one with #hang not at all."""
        self._counted["total"] += 1
        question, card = await pages.read(request, Question), self._card
        text = question.messages[-1].content
        if text.startswith("#hang"):
            await asyncio.sleep(HANG_S)
        if text.startswith(("#fail", "#hang")) or card.defect == "mute":
            self._counted["failed"] += 1
            raise Refusal(500, "model_error", "The model has failed.")
        async with self._places:
            await asyncio.sleep(FIRST_WORD_S + question.max_tokens / card.tokens_per_second)
        digests = (hashlib.sha256(f"{card.name}|{text}|{place}".encode()) for place in range(question.max_tokens))
        message = {
            "role": "assistant",
            "content": " ".join(one.hexdigest()[:6] for one in digests),
        }  # six digits a word
        read, written = len(text.split()), question.max_tokens
        self._counted["succeeded"] += 1
        return JSONResponse(
            {
                "choices": [{"index": 0, "message": message, "finish_reason": "length"}],
                "usage": {"prompt_tokens": read, "completion_tokens": written, "total_tokens": read + written},
            }
        )

    async def calls(self, _request: Request) -> Response:
        """What it has been asked since it started."""
        counted = {name: self._counted[name] for name in ("total", "succeeded", "failed")}
        return JSONResponse({"model": self._card.name, "pod": self._pod, **counted})


def main() -> None:
    """Serve until SIGTERM."""
    settings = Engine.load()
    if settings.card.defect == "crash":
        time.sleep(CRASH_S)
        sys.exit("the model cannot be loaded")
    model = Model(settings)
    routes = [Route("/v1/chat/completions", model.answer, methods=["POST"]), Route("/calls", model.calls)]
    service = Service(settings, model.why_not_ready)
    service.run((service.wrap(pages.application(routes)), settings.port), host=settings.listen)


if __name__ == "__main__":
    main()
