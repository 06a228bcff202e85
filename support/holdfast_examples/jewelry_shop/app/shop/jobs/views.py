"""The API for requesting a stock valuation job and reading its progress."""

from datetime import UTC, datetime
from typing import Any
from uuid import UUID

from rest_framework import serializers
from rest_framework.exceptions import NotFound
from rest_framework.request import Request
from rest_framework.response import Response
from rest_framework.views import APIView

from shop import metrics
from shop.api import format_money, format_timestamp
from shop.database.tenancy import active_shop_transaction
from shop.inventory.models import Item
from shop.jobs.models import Job
from shop.jobs.queue import send_valuation
from shop.request import current_request


class ValuationBody(serializers.Serializer):
    """The request body for a valuation. `pace_ms` slows each step down, for tests that need a job in progress."""

    pace_ms = serializers.IntegerField(min_value=0, max_value=1000, required=False, default=0)


class Valuations(APIView):
    """POST /api/jobs/valuations/"""

    def post(self, request: Request) -> Response:
        """Store a stock valuation job, try to queue it, and return 202 even if the broker is down."""
        body = ValuationBody(data=request.data)
        body.is_valid(raise_exception=True)
        with active_shop_transaction(request.user) as shop:
            # The number of steps is fixed now: goods that come later belong to the next valuation.
            steps = Item.objects.filter(tenant_id=shop.id).count()
            job = Job.objects.create(
                tenant_id=shop.id, params={"pace_ms": body.validated_data["pace_ms"], "steps": steps}
            )
        state = current_request()
        if send_valuation(job.id, shop.id, state.request_id if state else ""):
            with active_shop_transaction(request.user) as shop:
                Job.objects.filter(tenant_id=shop.id, id=job.id).update(sent_at=datetime.now(UTC))
        metrics.JOBS.labels(Job.QUEUED).inc()
        return Response({"id": job.id, "status": Job.QUEUED}, status=202)


class OneJob(APIView):
    """GET /api/jobs/{id}/"""

    def get(self, request: Request, job_id: UUID) -> Response:
        """Return the status and progress of one of the shop's jobs, or 404."""
        with active_shop_transaction(request.user) as shop:
            job = Job.objects.filter(tenant_id=shop.id, id=job_id).first()
            if job is None:
                raise NotFound
            steps_done = job.lines.values("step").distinct().count()
        return Response(_job_as_dict(job, steps_done))


def _job_as_dict(job: Job, steps_done: int) -> dict[str, Any]:
    return {
        "id": job.id,
        "status": job.status,
        "worker": job.worker,
        "deliveries": job.deliveries,
        "steps_done": steps_done,
        "steps_total": job.params["steps"],
        "total": format_money(job.total) if job.total is not None else None,
        "created_at": format_timestamp(job.created_at),
        "started_at": format_timestamp(job.started_at),
        "finished_at": format_timestamp(job.finished_at),
    }
