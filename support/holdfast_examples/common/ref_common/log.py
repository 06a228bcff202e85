"""Structured logging: the service and its libraries write one JSON object per line to standard output."""

import logging
import sys
from datetime import UTC, datetime
from typing import Any

from pythonjsonlogger.json import JsonFormatter
from ref_common import request
from ref_common.settings import Settings

_service_logger = logging.getLogger("service")


class _ServiceFormatter(JsonFormatter):
    """Adds the standard fields, such as the timestamp, pod and request ID, to every log line."""

    def __init__(self, settings: Settings) -> None:
        super().__init__()
        self._identity = {
            "service": settings.service_name,
            "pod": settings.pod_name,
            "version": settings.service_version,
        }

    def add_fields(self, log_data: dict[str, Any], record: logging.LogRecord, message_dict: dict[str, Any]) -> None:
        """Fill `log_data` with the fields of one log line. A library's lines use the logger's name as their event."""
        log_data["ts"] = datetime.fromtimestamp(record.created, UTC).isoformat(timespec="milliseconds")
        log_data |= {"level": record.levelname, **self._identity, "event": record.name, "msg": record.getMessage()}
        log_data |= request.fields()
        super().add_fields(log_data, record, message_dict)
        log_data.pop("message", None)
        log_data |= log_data.pop("told", {})


def start(settings: Settings) -> None:
    """Configure logging, then log the settings, any unused environment variables and the active sabotages."""
    handler = logging.StreamHandler(sys.stdout)
    handler.setFormatter(_ServiceFormatter(settings))
    logging.basicConfig(level=logging.WARNING, handlers=[handler], force=True)
    _service_logger.setLevel(settings.log_level)
    event("settings", "settings in use", settings=settings.masked_values(), unread=settings.unused_variables())
    if settings.sabotage:
        event("sabotage_active", "deliberate defects are active", logging.WARNING, words=sorted(settings.sabotage))


def event(name: str, message: str, level: int = logging.INFO, /, **fields: Any) -> None:
    """Log an event with additional fields. Never pass a password, token, key, request body or query.

    `exc_info=True` adds the current exception.
    """
    # Nest the fields under one key, because their names may clash with the attributes of a LogRecord.
    _service_logger.log(
        level, message, exc_info=fields.pop("exc_info", None), extra={"told": {"event": name, **fields}}
    )
