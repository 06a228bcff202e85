"""Accepts requests for stock reports, which the worker generates."""

import re
from uuid import uuid4

from procrastinate.exceptions import ConnectorException
from ref_common import calls
from ref_common.errors import ServiceError
from ref_common.pages import model_response, parse_json_body
from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from hello_dd.database import OUTAGE_MESSAGES, Database
from hello_dd.jobs import REPORT, Queue
from hello_dd.models import Report, ReportAccepted, ReportOrder

UNAVAILABLE = "reports_unavailable"
JOB_ID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")


class Reports:
    """The endpoints that request reports and read their status."""

    def __init__(self, database: Database) -> None:
        self._database, self._queue = database, Queue(database)

    def routes(self) -> list[Route]:
        """Return the routes of the report endpoints."""
        return [
            Route("/api/v1/reports/generate", self.order, methods=["POST"]),
            Route("/api/v1/reports/status/{job_id}", self.look_up),
        ]

    async def order(self, request: Request) -> Response:
        """Queue a report job, and respond with 202 and its status URL. A rejected report is never generated."""
        report, job_id, context_headers = await parse_json_body(request, ReportOrder), str(uuid4()), calls.headers()
        queue = await self._queue.opened()
        async with self._database.transaction(UNAVAILABLE) as connection:
            await connection.execute(
                "INSERT INTO orders.report_jobs"
                " (job_id, report_type, start_date, end_date, status, correlation_id, request_id, traceparent)"
                " VALUES (%s, %s, %s, %s, 'pending', %s, %s, %s)",
                [
                    job_id,
                    report.report_type,
                    report.start_date,
                    report.end_date,
                    context_headers.get("x-correlation-id"),
                    context_headers.get("x-request-id"),
                    context_headers.get("traceparent"),
                ],
            )
        try:
            await queue.app.configure_task(REPORT).defer_async(job_id=job_id)
        except ConnectorException as error:
            raise ServiceError(503, UNAVAILABLE, OUTAGE_MESSAGES[UNAVAILABLE]) from error
        accepted = ReportAccepted(job_id=job_id, status="pending", status_url=f"/api/v1/reports/status/{job_id}")
        return model_response(accepted, 202)

    async def look_up(self, request: Request) -> Response:
        """Respond with a report's status, and its result if it is complete."""
        job_id, row = request.path_params["job_id"], None
        if JOB_ID.fullmatch(job_id):
            async with self._database.transaction(UNAVAILABLE) as connection:
                cursor = await connection.execute("SELECT * FROM orders.report_jobs WHERE job_id = %s", [job_id])
                row = await cursor.fetchone()
        if not row:
            raise ServiceError(404, "job_not_found", "There is no such report.", jobId=job_id)
        return model_response(Report.model_validate(row))
