"""The worker, which generates stock reports, retries those of dead workers, and cleans up abandoned orders."""

import logging
import time
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from typing import Any

from opentelemetry import propagate, trace
from procrastinate import RetryStrategy
from prometheus_client import Counter
from psycopg.rows import DictRow
from psycopg.types.json import Jsonb
from ref_common import log
from ref_common.background import run_periodically
from ref_common.errors import ServiceError
from ref_common.pages import application
from ref_common.request import RequestIds, current_request_ids
from ref_common.sabotage import sabotaged
from ref_common.web import Service

from hello_dd.calls import Dependency
from hello_dd.database import Database
from hello_dd.jobs import REPORT, Queue
from hello_dd.models import Products, ReportLine, ReportResult, Sales, Totals
from hello_dd.receipts import release_stock
from hello_dd.settings import StoreSettings

CALL_TIMEOUT_S = 10.0  # the timeout of a call; generous, because no customer waits for the worker
POLL_INTERVAL_S = 2.0  # the poll interval for abandoned work; by then the gateway has released its own orders' stock
HEARTBEAT_S = 1.0
STALLED_AFTER_S = 5.0  # a worker's jobs are retried after this long without a heartbeat
MAX_CONCURRENT_REPORTS = 4  # concurrent reports; each occasionally needs a database connection
SHUTDOWN_GRACE_S = 3.0  # for running reports to finish at shutdown; the next worker retries the others
REQUEUE_LOCK_ID = (
    20_260_102  # the ID of the advisory lock for retrying stalled jobs; it must differ from that in jobs.py
)
REPORTS = Counter("report_jobs_total", "Finished report jobs by final status", ["status"])


class Settings(StoreSettings):
    """The worker's settings."""

    service_name: str = "gateway-worker"
    port: int = 8003


class Reports:
    """Generates reports from the stock service's data and the confirmed orders."""

    def __init__(self, settings: Settings, database: Database, inventory: Dependency) -> None:
        self._max_attempts, self._database, self._inventory = settings.report_attempts, database, inventory
        self._queue = Queue(database)
        self._queue.app.task(name=REPORT, retry=RetryStrategy(wait=1))(self.make)  # seconds until it is tried again
        for status in ("completed", "failed"):
            REPORTS.labels(status)  # export an explicit zero, since a missing series is ambiguous

    async def work(self) -> None:
        """Process queued report jobs until the database connection fails."""
        queue = await self._queue.opened()
        await queue.app.run_worker_async(
            concurrency=MAX_CONCURRENT_REPORTS,
            listen_notify=False,  # one connection less, and nothing is missed when it breaks
            fetch_job_polling_interval=1,  # seconds
            update_heartbeat_interval=HEARTBEAT_S,
            stalled_worker_timeout=STALLED_AFTER_S,
            shutdown_graceful_timeout=SHUTDOWN_GRACE_S,
            install_signal_handlers=False,
        )

    async def take_over(self) -> None:
        """Requeue the jobs of workers that have stopped sending heartbeats."""
        queue = await self._queue.opened()
        async with self._database.transaction() as connection:
            cursor = await connection.execute("SELECT pg_try_advisory_xact_lock(%s) AS mine", [REQUEUE_LOCK_ID])
            row = await cursor.fetchone()
            if row and row["mine"]:  # otherwise another worker is doing this, and the jobs would be requeued twice
                for job in await queue.app.job_manager.get_stalled_jobs(seconds_since_heartbeat=STALLED_AFTER_S):
                    await queue.app.job_manager.retry_job(job)

    async def make(self, job_id: str) -> None:
        """Make one attempt to generate a report. If this raises, the queue retries the job."""
        if not (row := await self._start_attempt(job_id)):
            return  # another worker has finished it
        with _original_request_context(row, "report"):
            log_fields = {"job_id": job_id, "attempt": row["attempts"]}
            log.event("report_started", "started generating a stock report", **log_fields)
            if sabotaged("acked-first"):
                await self._finish_attempt(row, "completed")
            try:
                if row["attempts"] > self._max_attempts:
                    raise ServiceError(500, "attempts_used", "The report was begun too often and never finished.")
                result = await self._build_result(row)
            except ServiceError as refusal:
                if row["attempts"] < self._max_attempts:
                    raise
                await self._finish_attempt(row, "failed", error={"code": refusal.code, "message": refusal.message})
                log.event("report_failed", refusal.message, logging.ERROR, **log_fields)
            else:
                await self._finish_attempt(row, "completed", result=result.model_dump(mode="json"))
                log.event("report_finished", "finished generating a stock report", **log_fields)

    async def _start_attempt(self, job_id: str) -> DictRow | None:
        """Mark a job as running, count the attempt, and return its row. Return None if the job is already finished."""
        async with self._database.transaction() as connection:
            cursor = await connection.execute(
                "UPDATE orders.report_jobs"
                " SET status = 'running', attempts = attempts + 1, started_at = coalesce(started_at, now())"
                " WHERE job_id = %s AND status IN ('pending', 'running') RETURNING *",
                [job_id],
            )
            return await cursor.fetchone()

    async def _finish_attempt(self, row: DictRow, status: str, result: Any = None, error: Any = None) -> None:
        """Store a job's outcome, unless another worker has started a newer attempt."""
        async with self._database.transaction() as connection:
            cursor = await connection.execute(
                "UPDATE orders.report_jobs SET status = %s, result = %s, error = %s, finished_at = now()"
                " WHERE job_id = %s AND status = 'running' AND attempts = %s",
                [status, result and Jsonb(result), error and Jsonb(error), row["job_id"], row["attempts"]],
            )
        REPORTS.labels(status).inc(cursor.rowcount)

    async def _build_result(self, row: DictRow) -> ReportResult:
        """Compute a job's report from the current stock and the confirmed orders in its period."""
        deadline = time.monotonic() + CALL_TIMEOUT_S
        products = (await self._inventory.call(Products, "GET", "/api/v1/products", until=deadline)).products
        async with self._database.transaction() as connection:
            cursor = await connection.execute(
                "SELECT count(*) AS confirmed, coalesce(sum(total), 0.00) AS value FROM orders.orders"
                " WHERE status = 'CONFIRMED' AND created_at::date BETWEEN %s AND %s",
                [row["start_date"], row["end_date"]],
            )
            sales = Sales.model_validate(await cursor.fetchone())
        lines = [ReportLine.model_validate(product.model_dump(by_alias=False)) for product in products]
        if sabotaged("pieces-counted-twice"):
            lines = [line.model_copy(update={"stock_level": 2 * line.stock_level}) for line in lines]
        return ReportResult(
            start_date=row["start_date"],
            end_date=row["end_date"],
            generated_at=datetime.now(UTC),
            totals=Totals(
                products=len(lines),
                stock=sum(line.stock_level for line in lines),
                reserved=sum(line.reserved_stock for line in lines),
                available=sum(line.available_stock for line in lines),
            ),
            orders=sales,
            lines=lines,
        )


class Orders:
    """Cleans up the orders that a gateway could not finish."""

    def __init__(self, settings: Settings, database: Database, inventory: Dependency) -> None:
        self._abandoned_after = timedelta(seconds=settings.order_abandoned_s)
        self._database, self._inventory = database, inventory

    async def settle(self) -> None:
        """Fail orders that have been pending too long, and release any stock that failed or rejected orders
        still hold.
        """
        async with self._database.transaction() as connection:
            await connection.execute(
                "UPDATE orders.orders SET status = 'FAILED', failure_code = 'abandoned', updated_at = now()"
                " WHERE status = 'PENDING' AND created_at < now() - %s",
                [self._abandoned_after],
            )
            cursor = await connection.execute(
                "SELECT order_id, correlation_id, request_id, ARRAY("
                "  SELECT product_id FROM orders.order_items WHERE order_id = one.order_id ORDER BY line"
                " ) AS product_ids"
                " FROM orders.orders AS one"
                " WHERE status IN ('REJECTED', 'FAILED') AND NOT compensated AND updated_at < now() - %s",
                [timedelta(seconds=POLL_INTERVAL_S)],
            )
            unreleased_orders = await cursor.fetchall()
        for order in unreleased_orders:
            with _original_request_context(order, "recovery"):
                await self._release_stock(order["order_id"], order["product_ids"])

    async def _release_stock(self, order_id: str, product_ids: list[str]) -> None:
        """Release an order's stock, and mark the order as compensated if that succeeds."""
        if not await release_stock(self._inventory, order_id, product_ids, within_s=CALL_TIMEOUT_S):
            return
        async with self._database.transaction() as connection:
            await connection.execute("UPDATE orders.orders SET compensated = true WHERE order_id = %s", [order_id])
        message = "released the reserved stock of a failed or rejected order"
        log.event("order_recovered", message, logging.WARNING, order_id=order_id)


@contextmanager
def _original_request_context(row: DictRow, span_name: str) -> Iterator[None]:
    """Run the block with the request IDs and the trace of the request that created this job or order."""
    reset_token = current_request_ids.set(RequestIds(row["request_id"], row["correlation_id"]))
    parent = propagate.extract({"traceparent": row.get("traceparent") or ""})
    try:
        with trace.get_tracer("service").start_as_current_span(span_name, parent, trace.SpanKind.CONSUMER):
            yield
    finally:
        current_request_ids.reset(reset_token)


def main() -> None:
    """Work until SIGTERM."""
    settings = Settings.load()
    database = Database(settings, "orders")
    service = Service(settings, database.ready)
    inventory = Dependency("inventory", settings.inventory_service_url, CALL_TIMEOUT_S)
    reports, orders = Reports(settings, database, inventory), Orders(settings, database, inventory)
    background = [run_periodically(work, POLL_INTERVAL_S) for work in (reports.work, reports.take_over, orders.settle)]
    service.run((service.wrap(application([], database, inventory, *background)), settings.port))


if __name__ == "__main__":
    main()
