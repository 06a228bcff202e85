"""Periodic tasks that work across all shops, on the platform connection."""

from datetime import UTC, datetime, timedelta
from decimal import Decimal

from django.db import connections
from django.db.models.functions import Coalesce

from shop.config import config
from shop.database.tenancy import platform_transaction
from shop.jobs.models import Job
from shop.jobs.queue import queue_length, send_valuation_now
from shop.logs import log_event

_BATCH_SIZE = 200  # keeps each transaction short
_LONG_QUEUE = 20  # with more messages, jobs that have not started are probably still queued
_BASE_PRICE = Decimal("70.00")  # per gram; the figures are invented
_PRICE_STEP = Decimal("0.01")
_PRICE_STEPS = 500

# A shop that is being deleted is locked. Skipping its sales avoids a deadlock.
_CREATE_RECEIPTS_SQL = """
WITH due AS (
    SELECT s.id, s.tenant_id, s.sale_number, s.total, (s.created_at AT TIME ZONE 'UTC')::date AS day
    FROM sales s JOIN tenants t ON t.id = s.tenant_id
    WHERE s.status = 'COMPLETED' AND NOT EXISTS (SELECT 1 FROM receipts r WHERE r.sale_id = s.id)
    ORDER BY s.created_at LIMIT %s
    FOR KEY SHARE OF t SKIP LOCKED FOR UPDATE OF s SKIP LOCKED
), made AS (
    INSERT INTO receipts (id, tenant_id, sale_id, number, created_at)
    SELECT gen_random_uuid(), tenant_id, id, replace(sale_number, 'SALE-', 'RCPT-'), now() FROM due
    ON CONFLICT (sale_id) DO NOTHING RETURNING sale_id
), counted AS (
    INSERT INTO day_totals (tenant_id, day, sales, total)
    SELECT tenant_id, day, count(*), sum(total) FROM due JOIN made ON made.sale_id = due.id
    GROUP BY tenant_id, day ORDER BY tenant_id, day
    ON CONFLICT (tenant_id, day) DO UPDATE
    SET sales = day_totals.sales + excluded.sales, total = day_totals.total + excluded.total
)
SELECT count(*) FROM made
"""


def make_receipts() -> int:
    """Create a receipt for each sale without one, and update the daily totals. Return the number of new receipts."""
    created = 0
    while True:
        with platform_transaction(), connections["platform"].cursor() as cursor:
            cursor.execute(_CREATE_RECEIPTS_SQL, [_BATCH_SIZE])
            batch = cursor.fetchone()[0]
        created += batch
        if batch < _BATCH_SIZE:
            return created


def resend_jobs() -> int:
    """Queue again the jobs that were accepted but never started, and return their number.

    The broker itself redelivers jobs that have started. Do nothing while the queue is long, because another message for
    each job every few seconds would keep it from draining.
    """
    if queue_length() > _LONG_QUEUE:
        return 0
    now = datetime.now(UTC)
    due = Coalesce("sent_at", "created_at")
    with platform_transaction():
        jobs = list(
            Job.objects.using("platform")
            .alias(due=due)
            .filter(status=Job.QUEUED, due__lt=now - timedelta(seconds=config.job_resend_after_s))
            .values_list("id", "tenant_id")[:_BATCH_SIZE]
        )
    for job_id, tenant_id in jobs:
        send_valuation_now(job_id, tenant_id, "")
        with platform_transaction():
            Job.objects.using("platform").filter(id=job_id).update(sent_at=now)
        log_event("resent", f"valuation {job_id} sent again", job_id=str(job_id))
    return len(jobs)


def set_gold_price(message_id: str) -> None:
    """Store the gold price of the current period, and count the runs, which reveals a second scheduler.

    A message whose acknowledgement was lost is redelivered at once. Its id keeps it from being counted twice.
    """
    now = datetime.now(UTC)
    start = datetime.fromtimestamp(int(now.timestamp()) // config.gold_period_s * config.gold_period_s, UTC)
    price = _BASE_PRICE + _PRICE_STEP * (int(start.timestamp()) // config.gold_period_s % _PRICE_STEPS)
    with platform_transaction(), connections["platform"].cursor() as cursor:
        cursor.execute(
            "INSERT INTO gold_prices (period_start, price, run_count, produced_at, sent_as) VALUES (%s, %s, 1, %s, %s)"
            " ON CONFLICT (period_start) DO UPDATE SET run_count = gold_prices.run_count + 1,"
            " produced_at = excluded.produced_at, sent_as = excluded.sent_as"
            " WHERE gold_prices.sent_as <> excluded.sent_as",
            [start, price, now, message_id],
        )
