"""Controls for the shop's health endpoints, metrics and logs."""

from __future__ import annotations

import base64
import json
from dataclasses import replace

from holdfast.checks.web.logs import ContainerLog
from holdfast_examples.jewelry_shop.binding.counters import expected_counter_increases
from support.tests.checks.test_monitoring import (
    ASKED,
    AWAY,
    COUNTED,
    DAY,
    DETAILED,
    FIGURE,
    NOT_READY,
    READY,
    USAGE,
    checks,
    journal,
    pages,
    readings,
)
from support.tests.controls.control import Control, looked_at, thing

_WITHOUT_DATABASE = pages((DETAILED, 503, checks(database=AWAY)), NOT_READY)
_WITHOUT_CACHE = pages((DETAILED, 503, checks(cache=AWAY)), (READY, 200, {"cache": AWAY}))
_WITHOUT_WORKERS = pages((DETAILED, 503, checks(celery=AWAY)))
_OVERDONE = pages((DETAILED, 503, checks(database=AWAY, celery=AWAY)), NOT_READY)
_SLOW = [
    replace(page, responses={path: replace(answer, seconds=3.1) for path, answer in page.responses.items()})
    for page in _WITHOUT_DATABASE.pages
]
_KEY = "k9-only-the-shop-knows-it"
_LINES = journal({}, {**ASKED, "route": "", "duration_ms": 1.0})


def followed(number_of_worker: str) -> list[ContainerLog]:
    """Journals that know two requests from the front to the worker, who tells of the work under this number."""
    asked = [{**ASKED, "request_id": number, "trace_id": "t1"} for number in ("r1", "r2")]
    done = [{"event": event, "request_id": number_of_worker} for event in ("job_started", "job_finished")]
    return [journal(*asked, word="front"), journal(*asked), journal(*done, word="background worker")]


CONTROLS: dict[str, Control] = {
    "status pages": thing(pages(), pages(("/health/", 200, {"version": "0.9.0"}))),
    "fields of the status pages": thing(pages(), pages(("/health/live/", 200, {"more": 1}))),
    "missing database": looked_at("health_pages.fetch_health_pages", _WITHOUT_DATABASE, pages()),
    "missing cache": looked_at("health_pages.fetch_health_pages", _WITHOUT_CACHE, pages()),
    "missing background worker": looked_at("health_pages.fetch_health_pages", _WITHOUT_WORKERS, pages()),
    "nothing else missing": looked_at("health_pages.fetch_health_pages", _WITHOUT_DATABASE, _OVERDONE),
    "speed of the news": looked_at(
        "health_pages.fetch_health_pages", _WITHOUT_DATABASE, replace(_WITHOUT_DATABASE, pages=_SLOW)
    ),
    "status pages afterwards": looked_at("health_pages.fetch_health_pages", pages(), _WITHOUT_DATABASE),
    "counters of the traffic": thing(COUNTED, replace(COUNTED, expected_rises=expected_counter_increases(201, 20))),
    "counters that only rise": thing(
        COUNTED, replace(COUNTED, readings={"a": readings((5, 5, 5, 5), (6, 4, 5, 5), (7, 4, 5, 5))})
    ),
    "known use": looked_at("usage.read", USAGE, replace(USAGE, pod_metrics=[])),
    "age of the known use": looked_at("usage.read", USAGE, replace(USAGE, pod_metrics=[replace(FIGURE, age=61.0)])),
    "requests in the logs": looked_at("log_checks.read_logs", followed("r2"), followed("r9"), DAY),
    "lines in the logs": looked_at(
        "log_checks.read_logs",
        [_LINES],
        [journal({}, ASKED)],
        DAY,
    ),
    "passwords in the logs": looked_at(
        "log_checks.read_logs",
        [_LINES],
        [_LINES, journal({"msg": json.dumps({"password": "correct-horse"})}, word="background worker")],
        DAY,
    ),
    "keys in the logs": looked_at(
        "log_checks.read_logs",
        [_LINES],
        [_LINES, journal(f"signed with {_KEY}", word="database")],
        DAY,
        **{"installation.cluster.list": [{"data": {"DJANGO_SECRET_KEY": base64.b64encode(_KEY.encode()).decode()}}]},
    ),
}
