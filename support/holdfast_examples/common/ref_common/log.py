"""One JSON object a line on standard output, from the program and from its libraries."""

import logging
import sys
from datetime import UTC, datetime
from typing import Any

from pythonjsonlogger.json import JsonFormatter
from ref_common import request
from ref_common.settings import Settings

_own = logging.getLogger("service")


class _Lines(JsonFormatter):
    """Adds what every line has to the event's own fields."""

    def __init__(self, settings: Settings) -> None:
        super().__init__()
        self._who = {"service": settings.service_name, "pod": settings.pod_name, "version": settings.service_version}

    def add_fields(self, log_data: dict[str, Any], record: logging.LogRecord, message_dict: dict[str, Any]) -> None:
        """Build the line; a library's lines have its name as their event."""
        log_data["ts"] = datetime.fromtimestamp(record.created, UTC).isoformat(timespec="milliseconds")
        log_data |= {"level": record.levelname, **self._who, "event": record.name, "msg": record.getMessage()}
        log_data |= request.fields()
        super().add_fields(log_data, record, message_dict)
        log_data.pop("message", None)
        log_data |= log_data.pop("told", {})


def start(settings: Settings) -> None:
    """Set up the log, and say what this program was told, what nobody reads and which defects are switched on."""
    handler = logging.StreamHandler(sys.stdout)
    handler.setFormatter(_Lines(settings))
    logging.basicConfig(level=logging.WARNING, handlers=[handler], force=True)
    _own.setLevel(settings.log_level)
    event("settings", "settings in use", settings=settings.told(), unread=settings.unread())
    if settings.sabotage:
        event("sabotage_active", "deliberate defects are active", logging.WARNING, words=sorted(settings.sabotage))


def event(name: str, message: str, level: int = logging.INFO, /, **more: Any) -> None:
    """Write one event with further fields; never a password, token, key, body or query.

    `exc_info=True` adds the present exception.
    """
    # In one piece: fields of a line may be called like those that the library has for itself.
    _own.log(level, message, exc_info=more.pop("exc_info", None), extra={"told": {"event": name, **more}})
