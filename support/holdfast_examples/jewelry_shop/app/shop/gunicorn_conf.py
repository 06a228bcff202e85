"""gunicorn's settings: two threaded worker processes, with the application loaded once before the fork."""

import gc
from typing import Any

from prometheus_client import multiprocess

from shop.concurrency import MAX_QUEUED
from shop.config import config as settings  # `config` is a setting of gunicorn
from shop.logs import LOGGING

# Imports create many long-lived objects and little garbage. Collecting it would take a quarter of the startup time,
# and pods start just when the CPUs are busy.
gc.disable()

bind = "0.0.0.0:8000"
worker_class = "gthread"
workers = 2
threads = settings.web_concurrent_max + MAX_QUEUED + 4  # four stay free for health pages
preload_app = True
graceful_timeout = 20
worker_tmp_dir = "/run/shop"
logconfig_dict = LOGGING
accesslog = None
control_socket_disable = True


def when_ready(_server: Any) -> None:
    """Exempt all loaded objects from garbage collection, and turn it back on.

    This avoids long pauses, and lets the forked workers keep sharing that memory.
    """
    gc.freeze()
    gc.enable()


def post_worker_init(_worker: Any) -> None:
    """Start the health check threads in a new worker. Threads and connections would not survive the fork."""
    from shop.health.checker import start_checkers
    from shop.logs import log_start

    log_start()
    start_checkers()


def child_exit(_server: Any, worker: Any) -> None:
    """Drop the Prometheus gauges of a worker that has exited. Its counters still count towards the totals."""
    if settings.prometheus_multiproc_dir:
        multiprocess.mark_process_dead(worker.pid)
