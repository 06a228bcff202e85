"""Logging for all of the shop's processes: one JSON object per line on stdout."""

import logging
import logging.config
from datetime import UTC, datetime
from typing import Any

from pythonjsonlogger.json import JsonFormatter

from shop.config import config
from shop.request import current_request

_logger = logging.getLogger("shop")


class ShopFormatter(JsonFormatter):
    """Formats log records as JSON with the common fields. An event's own fields are passed in `extra`."""

    def add_fields(self, log_data: dict[str, Any], record: logging.LogRecord, message_dict: dict[str, Any]) -> None:
        """Add the standard fields, such as time, level, pod and request id, to a log line in a readable order."""
        log_data["ts"] = datetime.fromtimestamp(record.created, UTC).isoformat(timespec="milliseconds")
        log_data["level"] = record.levelname
        log_data["service"] = config.shop_service
        log_data["pod"] = config.pod_name
        log_data["version"] = config.app_version
        log_data["event"] = getattr(record, "event", record.name)
        log_data["msg"] = record.getMessage()
        state = current_request()
        if state is not None:
            log_data["request_id"] = state.request_id
            if state.trace_id:
                log_data["trace_id"] = state.trace_id
        super().add_fields(log_data, record, message_dict)
        log_data.pop("message", None)


LOGGING: dict[str, Any] = {
    "version": 1,
    "disable_existing_loggers": False,
    "formatters": {"json": {"()": ShopFormatter}},
    "handlers": {"stdout": {"class": "logging.StreamHandler", "stream": "ext://sys.stdout", "formatter": "json"}},
    "root": {"handlers": ["stdout"], "level": "WARNING"},
    "loggers": {
        "shop": {"level": config.log_level},
        "gunicorn.error": {"level": "INFO", "propagate": True, "handlers": []},
        "celery": {"level": "INFO"},
        # These would log a line for every periodic task.
        "celery.beat": {"level": "WARNING"},
        "celery.worker.strategy": {"level": "WARNING"},
        "celery.app.trace": {"level": "WARNING"},
        # Our middleware writes one line per request, with the cause; Django's own would be a second one.
        "django.request": {"level": "CRITICAL"},
        "django.security": {"level": "CRITICAL"},
        # The pool logs every failed attempt during an outage. The health checker logs the outage once.
        "psycopg.pool": {"level": "CRITICAL"},
    },
}


def configure_logging() -> None:
    """Set up JSON logging in a process that neither Django nor gunicorn has started."""
    logging.config.dictConfig(LOGGING)


def log_event(event: str, message: str, level: int = logging.INFO, **fields: Any) -> None:
    """Log a structured event. Never pass a password, token, cookie, key or request body."""
    exc_info = fields.pop("exc_info", None)
    _logger.log(level, message, extra={"event": event, **fields}, exc_info=exc_info)


def log_start() -> None:
    """Log this process's service name, version, non-secret settings and active sabotages."""
    settings = {name: value for name, value in config.model_dump().items() if not _is_secret_setting(name)}
    log_event("started", f"{config.shop_service} {config.app_version} started")
    log_event("settings", "settings in use", settings=settings)
    if config.shop_switch:
        log_event("sabotage_active", "deliberate defects are active", logging.WARNING, words=config.shop_switch)


def _is_secret_setting(name: str) -> bool:
    return name.endswith(("_password", "_key"))
