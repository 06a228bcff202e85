"""The five health endpoints. For the database and the cache, they report the background checks' latest results."""

import time
from typing import Any

from django.http import HttpRequest, JsonResponse
from django.views.decorators.csrf import csrf_exempt
from django.views.decorators.http import require_GET

from shop.config import config
from shop.health.checker import CheckResult, dependency_state
from shop.health.workers import responding_workers
from shop.sabotage import sabotaged


@csrf_exempt  # otherwise a POST would get 403 instead of 405
@require_GET
def health(_request: HttpRequest) -> JsonResponse:
    """Report the version, environment and pod name, without checking any dependency."""
    return JsonResponse(
        {
            "status": "ok",
            "version": config.app_version,
            "environment": config.shop_environment,
            "pod": config.pod_name,
        }
    )


@csrf_exempt
@require_GET
def live(_request: HttpRequest) -> JsonResponse:
    """Serve the liveness probe, which passes as long as this process responds."""
    return JsonResponse({"status": "alive"})


@csrf_exempt
@require_GET
def startup(_request: HttpRequest) -> JsonResponse:
    """Serve the startup probe, which passes as soon as this process responds."""
    return JsonResponse({"status": "started"})


@csrf_exempt
@require_GET
def ready(_request: HttpRequest) -> JsonResponse:
    """Serve the readiness probe. Only the database decides, because the shop can still sell without the cache."""
    database, cache = _reported_state("database"), _reported_state("cache")
    healthy = database.ok and (cache.ok or not sabotaged("ready_needs_cache"))
    body = {
        "status": "ready" if healthy else "not_ready",
        "database": _database_readiness_entry(database),
        "cache": _readiness_entry(cache),
    }
    return JsonResponse(body, status=200 if healthy else 503)


@csrf_exempt
@require_GET
def detailed(_request: HttpRequest) -> JsonResponse:
    """Report the state of the database, the cache and the Celery workers for operators. Return 503 if any is down."""
    database, cache = _reported_state("database"), _reported_state("cache")
    checks = {
        "database": _detailed_entry(database, "answers" + ("" if database.writable else " (follower)")),
        "cache": _detailed_entry(cache, "answers"),
        "celery": _celery_entry(cache),
    }
    healthy = all(check["status"] == "ok" for check in checks.values())
    body = {"status": "healthy" if healthy else "unhealthy", "checks": checks}
    return JsonResponse(body, status=200 if healthy else 503)


def _reported_state(name: str) -> CheckResult:
    """Return the latest check of "database" or "cache", or a fake success under the sabotage `health_always_ok`."""
    if sabotaged("health_always_ok"):
        return CheckResult(True, 0.0, writable=True)
    return dependency_state(name)


def _database_readiness_entry(result: CheckResult) -> dict[str, Any]:
    """Build the database's entry in the readiness response, with whether it is writable and the check's age."""
    if not result.ok:
        return _readiness_entry(result)
    return {"status": "ok", "writable": result.writable, "age_ms": round((time.monotonic() - result.at) * 1000)}


def _readiness_entry(result: CheckResult) -> dict[str, Any]:
    """Build a dependency's entry in the readiness response: its status, and the reason if it is down."""
    return {"status": "ok"} if result.ok else {"status": "unavailable", "reason": result.reason}


def _detailed_entry(result: CheckResult, ok_message: str) -> dict[str, Any]:
    """Build a dependency's entry in the /health/detailed/ response."""
    if result.ok:
        return {"status": "ok", "message": ok_message}
    return {"status": "unavailable", "message": result.reason}


def _celery_entry(cache: CheckResult) -> dict[str, Any]:
    """Ping the Celery workers, unless the cache is down, and build their entry in the /health/detailed/ response."""
    if sabotaged("health_always_ok"):
        return {"status": "ok", "message": "answers", "workers": []}
    if not cache.ok:
        return {"status": "unavailable", "message": "the queue cannot be reached without the cache", "workers": []}
    workers = responding_workers()
    if workers is None:
        return {"status": "unavailable", "message": "the queue does not answer", "workers": []}
    if not workers:
        return {"status": "unavailable", "message": "no worker answers", "workers": []}
    return {"status": "ok", "message": f"{len(workers)} workers answer", "workers": workers}
