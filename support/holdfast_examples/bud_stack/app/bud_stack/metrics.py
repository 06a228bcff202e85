"""budmetrics: stores one usage record for each inference request, and computes totals."""

from datetime import UTC, datetime
from typing import Any, Literal, Self
from uuid import UUID, uuid4

from pydantic import AwareDatetime, BaseModel, Field, model_validator
from ref_common import pages
from ref_common.background import run_periodically
from ref_common.sabotage import sabotaged
from ref_common.web import Service
from starlette.requests import Request

from bud_stack import messages, web
from bud_stack.settings import DatabaseSettings, RedisSettings, ServiceCallSettings
from bud_stack.store import Store
from bud_stack.web import Json

CONNECTIONS = 5  # one for storing records, the others for queries
BATCH_SIZE = 20  # records per read of the stream: one second's worth at the promised rate
FROM_MATCHING = """FROM inference_fact WHERE "timestamp" >= %s AND "timestamp" < %s
  AND coalesce(project_id = ANY(%s::uuid[]), true) AND coalesce(project_id = %s, true)
  AND coalesce(endpoint_id = %s, true) AND coalesce(is_success = %s, true)"""
SUMS = """SELECT count(*) AS total_requests, coalesce(100 * avg(is_success::int), 0)::float AS success_rate,
  coalesce(sum(total_tokens), 0) AS total_tokens, coalesce(sum(input_tokens), 0) AS total_input_tokens,
  coalesce(sum(output_tokens), 0) AS total_output_tokens"""
UNITS = {"total_requests": "requests", "success_rate": "%"}  # all others are tokens


class UsageService(ServiceCallSettings, RedisSettings, DatabaseSettings):
    """The settings of budmetrics."""

    service_name: str = "budmetrics"
    port: int = 3005


class UsageRecord(BaseModel):
    """The usage record of one inference request, as the gateway publishes it."""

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
    """The projects that the caller may see. None means all."""

    api_key_project_id: list[UUID] | None = None


class UsageQuery(BaseModel):
    """A query for usage records or their totals. `from_date` is inclusive, and `to_date` is exclusive."""

    from_date: AwareDatetime
    to_date: AwareDatetime = datetime.max.replace(tzinfo=UTC)
    filters: Filters = Filters()
    project_id: UUID | None = None
    endpoint_id: UUID | None = None
    is_success: bool | None = None
    offset: int = Field(0, ge=0)
    limit: int = Field(50, ge=1, le=1000)  # records per page
    metrics: list[
        Literal["total_requests", "success_rate", "total_tokens", "total_input_tokens", "total_output_tokens"]
    ] = []

    @model_validator(mode="after")
    def _check_period(self) -> Self:
        """Reject a period that ends before it begins."""
        if self.to_date < self.from_date:
            raise ValueError("the period ends before it begins")
        return self

    def values(self) -> list[Any]:
        """Return the values for the placeholders in the SQL clause `FROM_MATCHING`."""
        project_filters = (
            [None, None] if sabotaged("filters-ignored") else [self.filters.api_key_project_id, self.project_id]
        )
        return [self.from_date, self.to_date, *project_filters, self.endpoint_id, self.is_success]


class Usage:
    """The handlers that store and query usage records."""

    def __init__(self, store: Store) -> None:
        self._store = store

    async def record(self, _message_id: str, data: Any) -> None:
        """Store a usage record, unless one with its id already exists."""
        fact = UsageRecord.model_validate(data).model_dump()
        facts = [fact, fact | {"inference_id": uuid4()}] if sabotaged("facts-doubled") else [fact]
        columns = ", ".join(f'"{name}"' for name in fact)
        placeholders = ", ".join(["%s"] * len(fact))
        statement = f"INSERT INTO inference_fact ({columns}) VALUES ({placeholders}) ON CONFLICT DO NOTHING"  # noqa: S608
        async with self._store.rows() as rows:
            for record in facts:
                await rows.all(statement, *record.values())

    async def list_records(self, request: Request) -> Json:
        """Return one page of the matching usage records, the oldest first."""
        query = await pages.parse_json_body(request, UsageQuery)
        statement = f'SELECT * {FROM_MATCHING} ORDER BY "timestamp", inference_id LIMIT %s OFFSET %s'
        async with self._store.rows() as rows:
            items = await rows.all(statement, *query.values(), query.limit, query.offset)
            total = (await rows.first_or_404("sum", f"{SUMS} {FROM_MATCHING}", *query.values()))["total_requests"]
        return {"items": items, "total_count": total, "has_more": query.offset + len(items) < total}

    async def totals(self, request: Request) -> Json:
        """Return the requested totals of the matching usage records."""
        query = await pages.parse_json_body(request, UsageQuery)
        async with self._store.rows() as rows:
            sums = await rows.first_or_404("sum", f"{SUMS} {FROM_MATCHING}", *query.values())
        return {"summary": {name: {"value": sums[name], "unit": UNITS.get(name, "tokens")} for name in query.metrics}}


def main() -> None:
    """Serve until SIGTERM."""
    settings = UsageService.load()
    store = Store(settings, CONNECTIONS)
    usage = Usage(store)
    consumer = run_periodically(messages.Reader(settings, messages.USAGE, usage.record, BATCH_SIZE).read, pause_s=1)
    routes = [
        web.route("POST /observability/inferences/list", usage.list_records, settings),
        web.route("POST /observability/metrics/aggregated", usage.totals, settings),
    ]
    web.serve(Service(settings), settings, pages.application(routes, store, consumer))


if __name__ == "__main__":
    main()
