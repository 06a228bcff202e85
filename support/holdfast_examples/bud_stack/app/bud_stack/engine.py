"""The server of a deployed model. It derives completions from the model's name and the prompt, and counts requests."""

import asyncio
import hashlib
import sys
import time
from collections import Counter
from typing import Literal

from pydantic import BaseModel, Field
from ref_common import pages
from ref_common.errors import ServiceError
from ref_common.web import Service
from starlette.requests import Request
from starlette.responses import JSONResponse, Response
from starlette.routing import Route

from bud_stack.settings import ServerSettings

FIRST_TOKEN_S = 0.02  # the time to the first token
HANG_S = 60  # longer than any client's timeout
CRASH_S = 1  # how long a model with the defect "crash" runs


class Card(BaseModel):
    """A model card: the complete definition of a fake model."""

    name: str
    capacity: int = 4  # concurrent requests
    tokens_per_second: int = 200
    start_s: float = 2
    defect: Literal["", "never-ready", "crash", "mute"] = ""


class Engine(ServerSettings):
    """The settings of a model's server."""

    service_name: str = "engine"
    port: int = 8000
    card: Card


class ChatMessage(BaseModel):
    """One message of a conversation."""

    content: str


class ChatRequest(BaseModel):
    """The body of a chat completion request. Its last message is the prompt."""

    messages: list[ChatMessage] = Field(min_length=1)
    max_tokens: int = Field(16, ge=1, le=512)  # the maximum takes a few seconds


class Model:
    """The HTTP handlers and request counters of one model pod."""

    def __init__(self, settings: Engine) -> None:
        self._card = settings.card
        self._pod = settings.pod_name
        self._started_at = time.monotonic()
        self._slots = asyncio.Semaphore(settings.card.capacity)
        self._counts = Counter[str]()

    async def why_not_ready(self) -> str:
        """Return why the pod is not ready, or "" once the model has loaded."""
        starting = time.monotonic() - self._started_at < self._card.start_s or self._card.defect == "never-ready"
        return "the model is being loaded" if starting else ""

    async def complete_chat(self, request: Request) -> Response:
        """Return a chat completion. A prompt that starts with "#fail" gets an error, and one with "#hang" hangs."""
        self._counts["total"] += 1
        body, card = await pages.parse_json_body(request, ChatRequest), self._card
        prompt = body.messages[-1].content
        if prompt.startswith("#hang"):
            await asyncio.sleep(HANG_S)
        if prompt.startswith(("#fail", "#hang")) or card.defect == "mute":
            self._counts["failed"] += 1
            raise ServiceError(500, "model_error", "The model has failed.")
        async with self._slots:
            await asyncio.sleep(FIRST_TOKEN_S + body.max_tokens / card.tokens_per_second)
        digests = (hashlib.sha256(f"{card.name}|{prompt}|{index}".encode()) for index in range(body.max_tokens))
        message = {"role": "assistant", "content": " ".join(digest.hexdigest()[:6] for digest in digests)}
        prompt_tokens, completion_tokens = len(prompt.split()), body.max_tokens
        self._counts["succeeded"] += 1
        return JSONResponse(
            {
                "choices": [{"index": 0, "message": message, "finish_reason": "length"}],
                "usage": {
                    "prompt_tokens": prompt_tokens,
                    "completion_tokens": completion_tokens,
                    "total_tokens": prompt_tokens + completion_tokens,
                },
            }
        )

    async def calls(self, _request: Request) -> Response:
        """Return how many inference requests this pod has received, completed and failed since it started."""
        counts = {name: self._counts[name] for name in ("total", "succeeded", "failed")}
        return JSONResponse({"model": self._card.name, "pod": self._pod, **counts})


def main() -> None:
    """Serve until SIGTERM."""
    settings = Engine.load()
    if settings.card.defect == "crash":
        time.sleep(CRASH_S)
        sys.exit("the model cannot be loaded")
    model = Model(settings)
    routes = [Route("/v1/chat/completions", model.complete_chat, methods=["POST"]), Route("/calls", model.calls)]
    service = Service(settings, model.why_not_ready)
    service.run((service.wrap(pages.application(routes)), settings.port), host=settings.listen)


if __name__ == "__main__":
    main()
