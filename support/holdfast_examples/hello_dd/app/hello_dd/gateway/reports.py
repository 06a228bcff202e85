"""Stock reports: ordered here, made by the worker."""

import re
from uuid import uuid4

from procrastinate.exceptions import ConnectorException
from ref_common import calls
from ref_common.errors import Refusal
from ref_common.pages import answer, read
from starlette.requests import Request
from starlette.responses import Response
from starlette.routing import Route

from hello_dd.database import SENTENCES, Database
from hello_dd.jobs import REPORT, Queue
from hello_dd.shapes import Report, ReportAccepted, ReportOrder

UNAVAILABLE = "reports_unavailable"
JOB_ID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")


class Reports:
    """Taken and looked up."""

    def __init__(self, database: Database) -> None:
        self._database, self._queue = database, Queue(database)

    def routes(self) -> list[Route]:
        """Where they are."""
        return [
            Route("/api/v1/reports/generate", self.order, methods=["POST"]),
            Route("/api/v1/reports/status/{job_id}", self.look_up),
        ]

    async def order(self, request: Request) -> Response:
        """Accept a report; what was not accepted is never made."""
        wanted, job_id, numbers = await read(request, ReportOrder), str(uuid4()), calls.headers()
        queue = await self._queue.opened()
        async with self._database.transaction(UNAVAILABLE) as connection:
            await connection.execute(
                "INSERT INTO orders.report_jobs"
                " (job_id, report_type, start_date, end_date, status, correlation_id, request_id, traceparent)"
                " VALUES (%s, %s, %s, %s, 'pending', %s, %s, %s)",
                [
                    job_id,
                    wanted.report_type,
                    wanted.start_date,
                    wanted.end_date,
                    numbers.get("x-correlation-id"),
                    numbers.get("x-request-id"),
                    numbers.get("traceparent"),
                ],
            )
        try:
            await queue.app.configure_task(REPORT).defer_async(job_id=job_id)
        except ConnectorException as lost:
            raise Refusal(503, UNAVAILABLE, SENTENCES[UNAVAILABLE]) from lost
        accepted = ReportAccepted(job_id=job_id, status="pending", status_url=f"/api/v1/reports/status/{job_id}")
        return answer(accepted, 202)

    async def look_up(self, request: Request) -> Response:
        """How far a report is, and the report itself."""
        job_id, row = request.path_params["job_id"], None
        if JOB_ID.fullmatch(job_id):
            async with self._database.transaction(UNAVAILABLE) as connection:
                cursor = await connection.execute("SELECT * FROM orders.report_jobs WHERE job_id = %s", [job_id])
                row = await cursor.fetchone()
        if not row:
            raise Refusal(404, "job_not_found", "There is no such report.", jobId=job_id)
        return answer(Report.model_validate(row))
