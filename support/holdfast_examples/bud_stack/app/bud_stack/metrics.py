"""budmetrics: one record for each question that a model was asked, and their sums."""

from datetime import UTC, datetime
from typing import Any, Literal, Self
from uuid import UUID, uuid4

from pydantic import AwareDatetime, BaseModel, Field, model_validator
from ref_common import pages
from ref_common.background import again_and_again
from ref_common.sabotage import sabotaged
from ref_common.web import Service
from starlette.requests import Request

from bud_stack import messages, web
from bud_stack.settings import Cached, Stored, Trusted
from bud_stack.store import Store
from bud_stack.web import Json

CONNECTIONS = 5  # one for the records, the others for whoever asks
AT_ONCE = 20  # records that are taken from the stream together: those of a second at the promised pace
CHOSEN = """FROM inference_fact WHERE "timestamp" >= %s AND "timestamp" < %s
  AND coalesce(project_id = ANY(%s::uuid[]), true) AND coalesce(project_id = %s, true)
  AND coalesce(endpoint_id = %s, true) AND coalesce(is_success = %s, true)"""
SUMS = """SELECT count(*) AS total_requests, coalesce(100 * avg(is_success::int), 0)::float AS success_rate,
  coalesce(sum(total_tokens), 0) AS total_tokens, coalesce(sum(input_tokens), 0) AS total_input_tokens,
  coalesce(sum(output_tokens), 0) AS total_output_tokens"""
UNITS = {"total_requests": "requests", "success_rate": "%"}  # all others are tokens


class UsageService(Trusted, Cached, Stored):
    """Of this program."""

    service_name: str = "budmetrics"
    port: int = 3005


class Fact(BaseModel):
    """One question, as the gateway tells of it."""

    inference_id: UUID
    timestamp: AwareDatetime
    model_name: str
    input_tokens: int
    output_tokens: int
    response_time_ms: int
    is_success: bool
    status_code: int
    project_id: UUID
    endpoint_id: UUID
    model_id: UUID


class Filters(BaseModel):
    """For whom it is asked."""

    api_key_project_id: list[UUID] | None = None


class Choice(BaseModel):
    """Which records are meant, and what is wanted of them; the beginning of the period counts, its end does not."""

    from_date: AwareDatetime
    to_date: AwareDatetime = datetime.max.replace(tzinfo=UTC)
    filters: Filters = Filters()
    project_id: UUID | None = None
    endpoint_id: UUID | None = None
    is_success: bool | None = None
    offset: int = Field(0, ge=0)
    limit: int = Field(50, ge=1, le=1000)  # records of a page, and of the longest one
    metrics: list[
        Literal["total_requests", "success_rate", "total_tokens", "total_input_tokens", "total_output_tokens"]
    ] = []

    @model_validator(mode="after")
    def _forwards(self) -> Self:
        if self.to_date < self.from_date:
            raise ValueError("the period ends before it begins")
        return self

    def values(self) -> list[Any]:
        """What CHOSEN needs."""
        whose = [None, None] if sabotaged("filters-ignored") else [self.filters.api_key_project_id, self.project_id]
        return [self.from_date, self.to_date, *whose, self.endpoint_id, self.is_success]


class Usage:
    """The records."""

    def __init__(self, store: Store) -> None:
        self._store = store

    async def record(self, _name: str, data: Any) -> None:
        """One that is there already stays as it is."""
        fact = Fact.model_validate(data).model_dump()
        facts = [fact, fact | {"inference_id": uuid4()}] if sabotaged("facts-doubled") else [fact]
        columns, gaps = ", ".join(f'"{name}"' for name in fact), ", ".join(["%s"] * len(fact))
        statement = f"INSERT INTO inference_fact ({columns}) VALUES ({gaps}) ON CONFLICT DO NOTHING"  # noqa: S608
        async with self._store.rows() as rows:
            for one in facts:
                await rows.all(statement, *one.values())

    async def listed(self, request: Request) -> Json:
        """The oldest first."""
        choice = await pages.read(request, Choice)
        page = f'SELECT * {CHOSEN} ORDER BY "timestamp", inference_id LIMIT %s OFFSET %s'
        async with self._store.rows() as rows:
            items = await rows.all(page, *choice.values(), choice.limit, choice.offset)
            total = (await rows.the("sum", f"{SUMS} {CHOSEN}", *choice.values()))["total_requests"]
        return {"items": items, "total_count": total, "has_more": choice.offset + len(items) < total}

    async def summed(self, request: Request) -> Json:
        """The sums that were asked for."""
        choice = await pages.read(request, Choice)
        async with self._store.rows() as rows:
            sums = await rows.the("sum", f"{SUMS} {CHOSEN}", *choice.values())
        return {"summary": {name: {"value": sums[name], "unit": UNITS.get(name, "tokens")} for name in choice.metrics}}


def main() -> None:
    """Serve until SIGTERM."""
    settings = UsageService.load()
    usage = Usage(store := Store(settings, CONNECTIONS))
    reading = again_and_again(messages.Reader(settings, messages.USAGE, usage.record, AT_ONCE).read, pause_s=1)
    routes = [
        web.route("POST /observability/inferences/list", usage.listed, settings),
        web.route("POST /observability/metrics/aggregated", usage.summed, settings),
    ]
    web.serve(Service(settings), settings, pages.application(routes, store, reading))


if __name__ == "__main__":
    main()
