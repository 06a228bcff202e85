"""Background jobs: an editor orders a report, and a Celery worker publishes it as a page a few seconds later."""

import functools
import socket
import threading
import time
from contextlib import suppress

from celery import Celery
from celery.signals import worker_ready
from django.apps import apps
from django.conf import settings
from django.core.cache import cache
from django.db import DatabaseError, connection, transaction
from django.http import HttpRequest, HttpResponse, JsonResponse
from django.template import engines
from kombu.exceptions import OperationalError
from redis import Redis, RedisError

_WORK_S = 4
_OPEN_REPORTS_KEY = (
    "open reports"  # a sorted set of report names, scored by the time at which their job was last queued
)
_FORM = '<form method="post">{% csrf_token %}<input name="name"><button>Order</button></form>'

app = Celery("reports")
app.config_from_object("django.conf:settings", namespace="CELERY")


@functools.cache
def _redis() -> Redis:
    """Return the shared client for the Redis database that Celery uses as its broker."""
    return Redis.from_url(settings.CELERY_BROKER_URL, socket_timeout=1, decode_responses=True)


def _publish(name: str) -> None:
    """Simulate some work, then publish the report as a page. Idempotent, because a job may be delivered twice."""
    cache.set(f"report:{name}", socket.gethostname(), timeout=2 * _WORK_S)
    time.sleep(_WORK_S)
    with transaction.atomic(), connection.cursor() as cursor:
        cursor.execute("SELECT pg_advisory_xact_lock(hashtext(%s))", [name])
        pages = apps.get_model("flatpages.FlatPage").objects
        page, _ = pages.get_or_create(url=f"/{name}/", defaults={"title": "Report"})
        page.sites.add(1)
    cache.delete(f"report:{name}")
    _redis().zrem(_OPEN_REPORTS_KEY, name)


publish = app.task(_publish, name="publish", autoretry_for=[DatabaseError], retry_backoff=True, max_retries=5)


def _enqueue(name: str) -> None:
    """Record the report as unfinished, and queue its Celery job."""
    _redis().zadd(_OPEN_REPORTS_KEY, {name: time.time()})
    publish.delay(name)


def _requeue_overdue(after_s: float) -> None:
    """Keep requeuing the reports that are still unfinished `after_s` seconds after they were queued.

    Redis removes a job when a worker fetches it. If the worker dies before recording it as unacknowledged, it is lost.
    """
    while True:
        time.sleep(2)
        with suppress(RedisError, OperationalError):
            for name in _redis().zrangebyscore(_OPEN_REPORTS_KEY, 0, time.time() - after_s):
                _enqueue(name)


def _watch_open_reports(**_: object) -> None:
    """When a Celery worker is ready, start a thread that requeues the jobs of overdue reports.

    Do nothing unless the broker's `visibility_timeout` is set.
    """
    if timeout := settings.CELERY_BROKER_TRANSPORT_OPTIONS.get("visibility_timeout"):
        threading.Thread(target=_requeue_overdue, args=[2 * timeout], daemon=True).start()


worker_ready.connect(_watch_open_reports)


def order(request: HttpRequest) -> HttpResponse:
    """Show the order form, or on POST queue a job for the named report."""
    if request.method != "POST":
        return HttpResponse(engines["django"].from_string(_FORM).render(request=request))
    if not (name := request.POST.get("name", "")).isalnum():
        return HttpResponse("A name has only letters and digits.", status=400)
    _enqueue(name)
    return HttpResponse("The report is ordered.", status=202)


def progress(_: HttpRequest, name: str) -> HttpResponse:
    """Respond with whether the report's job is running, and on which worker."""
    worker = cache.get(f"report:{name}")
    return JsonResponse({"running": bool(worker), "worker": worker})
