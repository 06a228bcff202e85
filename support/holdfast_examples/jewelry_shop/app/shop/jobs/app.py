"""The Celery application. It has one queue, in Redis, and jobs store their results in the database."""

import os
from typing import Any
from urllib.parse import quote

from billiard.util import get_logger
from celery import Celery
from celery.signals import setup_logging, worker_init, worker_shutting_down
from redis.backoff import NoBackoff
from redis.retry import Retry

from shop.config import config
from shop.jobs import kombu_patches, tick
from shop.jobs.schedule import AlignedSchedule
from shop.logs import configure_logging, log_start

if config.shop_service != "celery-beat":  # the scheduler only sends task names, and Django would double its memory
    os.environ.setdefault("DJANGO_SETTINGS_MODULE", "shop.settings")

GOLD_OFFSET_S = 2  # into each period; at its very start, two clocks could disagree about the period
_GOLD_EXPIRES_S = 7  # before the next one is due

app = Celery("shop")
kombu_patches.install()


def _broker_url() -> str:
    """Return Celery's broker URL: all Sentinels, or the first Redis server if Sentinel is disabled."""
    password = quote(config.redis_password, safe="")
    if not config.redis_use_sentinel:
        return f"redis://:{password}@{config.redis_first_host}/0"
    return ";".join(f"sentinel://:{password}@{host}:{port}/0" for host, port in config.sentinel_addresses)


app.conf.update(
    broker_url=_broker_url(),
    broker_connection_retry_on_startup=True,
    broker_connection_max_retries=None,  # the liveness probe restarts a worker that waits too long
    worker_consumer="shop.jobs.consumer:FixedRetryConsumer",
    # A Redis primary without replicas rejects writes. That is temporary, so the worker retries instead of exiting.
    broker_channel_error_retry=True,
    broker_transport_options={
        "master_name": config.redis_master_name,
        "visibility_timeout": config.celery_visibility_s,
        "unacked_restore_interval": config.celery_restore_s,
        "unacked_restore_throttle": 1,  # check at every interval, not only every tenth
        "unacked_mutex_expire": 10,
        "socket_timeout": 3,
        "socket_connect_timeout": 3,
        "health_check_interval": 5,
        # A Sentinel on a lost node never responds, so try the next one after a second. redis-py's own retries would
        # block the worker's heartbeat for longer than its liveness probe allows.
        "sentinel_kwargs": {"socket_timeout": 1, "socket_connect_timeout": 1, "retry": Retry(NoBackoff(), 0)},
    },
    task_default_queue="celery",
    task_ignore_result=True,
    task_acks_late=config.celery_acks_late,
    task_reject_on_worker_lost=True,
    worker_prefetch_multiplier=1,
    worker_hijack_root_logger=False,
    imports=["shop.jobs.tasks"] if config.shop_service == "celery-worker" else [],
    timezone="UTC",
    beat_scheduler="shop.jobs.tick:HeartbeatScheduler",
    beat_max_loop_interval=1,
    beat_schedule={
        # These messages expire, because after a broker outage one run does the work of all missed ones.
        "resend": {
            "task": "shop.resend",
            "schedule": config.job_resend_every_s,
            "options": {"expires": 2 * config.job_resend_every_s},
        },
        "receipts": {
            "task": "shop.receipts",
            "schedule": config.receipt_every_s,
            "options": {"expires": 2 * config.receipt_every_s},
        },
        "gold": {
            "task": "shop.gold",
            "schedule": AlignedSchedule(config.gold_period_s, GOLD_OFFSET_S),
            "options": {"expires": _GOLD_EXPIRES_S},
        },
    },
)
app.steps["worker"].add(tick.WorkerHeartbeat)


@setup_logging.connect
def _set_up_logging(**_kwargs: Any) -> None:
    """Replace Celery's logging with the shop's JSON logging, and log the startup."""
    configure_logging()
    get_logger().propagate = True  # otherwise the pool reports a lost process in plain text
    log_start()


@worker_init.connect
def _initialize_worker(**_kwargs: Any) -> None:
    """Clear any old shutdown flag, set Django up, and silence Celery's plain-text output."""
    import django
    from celery.apps import worker as worker_program

    tick.clear_shutdown_flag()
    django.setup()
    # Celery prints its shutdown notice to stdout as plain text, but every log line must be JSON.
    worker_program.safe_say = lambda *_args: None


@worker_shutting_down.connect
def _on_worker_shutdown(**_kwargs: Any) -> None:
    """Tell running jobs to stop after their current step."""
    tick.set_shutdown_flag()
