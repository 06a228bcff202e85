"""gunicorn: two processes with threads, the application loaded once before they part."""

import gc
from typing import Any

from prometheus_client import multiprocess

from shop.config import config as settings  # `config` is a setting of gunicorn
from shop.logs import LOGGING
from shop.places import WAITING

# Loading makes much that stays and little garbage: to look for that takes a quarter of the start, which comes just when
# the processors are busy.
gc.disable()

bind = "0.0.0.0:8000"
worker_class = "gthread"
workers = 2
threads = settings.web_concurrent_max + WAITING + 4  # four stay free for health pages
preload_app = True
graceful_timeout = 20
worker_tmp_dir = "/run/shop"
logconfig_dict = LOGGING
accesslog = None
control_socket_disable = True


def when_ready(_server: Any) -> None:
    """What is loaded by now is never looked through again: no long pauses, and the processes go on sharing it."""
    gc.freeze()
    gc.enable()


def post_worker_init(_worker: Any) -> None:
    """Threads and connections only after the fork: they do not survive one."""
    from shop.health.checker import start_checkers
    from shop.logs import log_start

    log_start()
    start_checkers()


def child_exit(_server: Any, worker: Any) -> None:
    """Forget the gauges of an ended process; its counters stay in the sum."""
    if settings.prometheus_multiproc_dir:
        multiprocess.mark_process_dead(worker.pid)
