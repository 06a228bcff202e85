"""Recognises the errors with which servers reject a client because of a connection limit."""

from __future__ import annotations

import re

# The first match counts, so the specific texts come before the general ones.
_SETTINGS = {
    r"too many connections for role": "the role's CONNECTION LIMIT",
    r"too many connections for database": "the database's CONNECTION LIMIT",
    r"max_client_conn": "PgBouncer's max_client_conn",
    r"max_user_connections": "max_user_connections",
    r"too many clients already|remaining connection slots|too many connections": "max_connections",
    r"max number of clients": "maxclients",
    r"connection limit \(\d+\) is reached": "the broker's connection limit",
}


def exhausted_setting(error: str) -> str:
    """Return the connection limit that this error reports as reached, or an empty string for any other error."""
    for pattern, setting in _SETTINGS.items():
        if re.search(pattern, error, re.IGNORECASE):
            return setting
    return ""
