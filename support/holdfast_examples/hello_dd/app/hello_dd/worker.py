"""The worker: makes stock reports, takes over those of a lost worker, and ends orders that were left behind."""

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
from ref_common.background import again_and_again
from ref_common.errors import Refusal
from ref_common.pages import application
from ref_common.request import Numbers, present
from ref_common.sabotage import sabotaged
from ref_common.web import Service

from hello_dd.calls import Dependency
from hello_dd.database import Database
from hello_dd.jobs import REPORT, Queue
from hello_dd.receipts import give_back
from hello_dd.settings import Store
from hello_dd.shapes import Products, ReportLine, Result, Sales, Totals

CALL_S = 10.0  # the longest wait for an answer: no customer waits for the worker
LOOK_S = 2.0  # between two looks for what was left behind; the gateway has given back its own by then
HEARTBEAT_S = 1.0  # between two signs of life
LOST_S = 5.0  # without one: what the worker did is taken over
AT_ONCE = 4  # reports; each needs a database connection now and then
ENDING_S = 3.0  # for reports that are being made when the worker ends; the next one makes them anew
TAKING_OVER = 20_260_102  # number of the lock under which jobs are taken over; any other than the one of jobs.py
REPORTS = Counter("report_jobs_total", "Reports by what became of them", ["status"])


class Settings(Store):
    """Of this program."""

    service_name: str = "gateway-worker"
    port: int = 8003


class Reports:
    """Made from the stock service's figures and the confirmed orders."""

    def __init__(self, settings: Settings, database: Database, inventory: Dependency) -> None:
        self._most_attempts, self._database, self._inventory = settings.report_attempts, database, inventory
        self._queue = Queue(database)
        self._queue.app.task(name=REPORT, retry=RetryStrategy(wait=1))(self.make)  # seconds until it is tried again
        for status in ("completed", "failed"):
            REPORTS.labels(status)  # a figure that is missing could be read as zero

    async def work(self) -> None:
        """Make what was ordered, until the database goes."""
        queue = await self._queue.opened()
        await queue.app.run_worker_async(
            concurrency=AT_ONCE,
            listen_notify=False,  # one connection less, and nothing is missed when it breaks
            fetch_job_polling_interval=1,  # seconds
            update_heartbeat_interval=HEARTBEAT_S,
            stalled_worker_timeout=LOST_S,
            shutdown_graceful_timeout=ENDING_S,
            install_signal_handlers=False,
        )

    async def take_over(self) -> None:
        """Put back into the queue what workers had begun that are gone."""
        queue = await self._queue.opened()
        async with self._database.transaction() as connection:
            cursor = await connection.execute("SELECT pg_try_advisory_xact_lock(%s) AS mine", [TAKING_OVER])
            row = await cursor.fetchone()
            if row and row["mine"]:  # else another worker is doing it, and would see them a second time
                for job in await queue.app.job_manager.get_stalled_jobs(seconds_since_heartbeat=LOST_S):
                    await queue.app.job_manager.retry_job(job)

    async def make(self, job_id: str) -> None:
        """One attempt; an exception asks for another one."""
        if not (row := await self._begin(job_id)):
            return  # another worker has finished it
        with _on_behalf_of(row, "report"):
            told = {"job_id": job_id, "attempt": row["attempts"]}
            log.event("report_started", "a report is being made", **told)
            if sabotaged("acked-first"):
                await self._end(row, "completed")
            try:
                if row["attempts"] > self._most_attempts:
                    raise Refusal(500, "attempts_used", "The report was begun too often and never finished.")
                result = await self._result(row)
            except Refusal as refusal:
                if row["attempts"] < self._most_attempts:
                    raise
                await self._end(row, "failed", error={"code": refusal.code, "message": refusal.message})
                log.event("report_failed", refusal.message, logging.ERROR, **told)
            else:
                await self._end(row, "completed", result=result.model_dump(mode="json"))
                log.event("report_finished", "a report is complete", **told)

    async def _begin(self, job_id: str) -> DictRow | None:
        async with self._database.transaction() as connection:
            cursor = await connection.execute(
                "UPDATE orders.report_jobs"
                " SET status = 'running', attempts = attempts + 1, started_at = coalesce(started_at, now())"
                " WHERE job_id = %s AND status IN ('pending', 'running') RETURNING *",
                [job_id],
            )
            return await cursor.fetchone()

    async def _end(self, row: DictRow, status: str, result: Any = None, error: Any = None) -> None:
        """Unless somebody else has made another attempt meanwhile."""
        async with self._database.transaction() as connection:
            cursor = await connection.execute(
                "UPDATE orders.report_jobs SET status = %s, result = %s, error = %s, finished_at = now()"
                " WHERE job_id = %s AND status = 'running' AND attempts = %s",
                [status, result and Jsonb(result), error and Jsonb(error), row["job_id"], row["attempts"]],
            )
        REPORTS.labels(status).inc(cursor.rowcount)

    async def _result(self, row: DictRow) -> Result:
        until = time.monotonic() + CALL_S
        products = (await self._inventory.ask(Products, "GET", "/api/v1/products", until=until)).products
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
        return Result(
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
    """Those that a gateway could not bring to an end."""

    def __init__(self, settings: Settings, database: Database, inventory: Dependency) -> None:
        self._abandoned = timedelta(seconds=settings.order_abandoned_s)
        self._database, self._inventory = database, inventory

    async def settle(self) -> None:
        """Fail those that are pending for too long, and give back what failed and refused ones may still hold."""
        async with self._database.transaction() as connection:
            await connection.execute(
                "UPDATE orders.orders SET status = 'FAILED', failure_code = 'abandoned', updated_at = now()"
                " WHERE status = 'PENDING' AND created_at < now() - %s",
                [self._abandoned],
            )
            cursor = await connection.execute(
                "SELECT order_id, correlation_id, request_id, ARRAY("
                "  SELECT product_id FROM orders.order_items WHERE order_id = one.order_id ORDER BY line"
                " ) AS product_ids"
                " FROM orders.orders AS one"
                " WHERE status IN ('REJECTED', 'FAILED') AND NOT compensated AND updated_at < now() - %s",
                [timedelta(seconds=LOOK_S)],
            )
            left_behind = await cursor.fetchall()
        for order in left_behind:
            with _on_behalf_of(order, "recovery"):
                await self._give_back(order["order_id"], order["product_ids"])

    async def _give_back(self, order_id: str, product_ids: list[str]) -> None:
        if not await give_back(self._inventory, order_id, product_ids, within_s=CALL_S):
            return
        async with self._database.transaction() as connection:
            await connection.execute("UPDATE orders.orders SET compensated = true WHERE order_id = %s", [order_id])
        message = "an order that was left behind holds nothing any more"
        log.event("order_recovered", message, logging.WARNING, order_id=order_id)


@contextmanager
def _on_behalf_of(row: DictRow, step: str) -> Iterator[None]:
    """Work under the numbers and in the trace of the request that asked for it."""
    before = present.set(Numbers(row["request_id"], row["correlation_id"]))
    parent = propagate.extract({"traceparent": row.get("traceparent") or ""})
    try:
        with trace.get_tracer("service").start_as_current_span(step, parent, trace.SpanKind.CONSUMER):
            yield
    finally:
        present.reset(before)


def main() -> None:
    """Work until SIGTERM."""
    settings = Settings.load()
    database = Database(settings, "orders")
    service = Service(settings, database.ready)
    inventory = Dependency("inventory", settings.inventory_service_url, CALL_S)
    reports, orders = Reports(settings, database, inventory), Orders(settings, database, inventory)
    background = [again_and_again(work, LOOK_S) for work in (reports.work, reports.take_over, orders.settle)]
    service.run((service.wrap(application([], database, inventory, *background)), settings.port))


if __name__ == "__main__":
    main()
