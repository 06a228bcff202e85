"""Replaces the pool's dead connections in the background.

The pool checks a connection only when it hands it out, and pauses a second after each dead one. After a failover at a
quiet time, the first requests would use up their 2 s timeout on that.
"""

import threading
import time

from django.db import connection


def _check_pool_forever() -> None:
    """Open Django's database connection pool, and replace its dead idle connections every two seconds."""
    connection.pool.open()
    while True:
        time.sleep(2)
        connection.pool.check()


threading.Thread(target=_check_pool_forever, daemon=True).start()
