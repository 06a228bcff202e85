"""The cluster service's settings and clients. All calls block, because its jobs run in threads."""

import threading
import time
from collections.abc import Callable
from typing import Any, TypeVar

import httpx
from cryptography.fernet import Fernet
from psycopg import Connection, OperationalError
from psycopg.conninfo import make_conninfo
from psycopg.rows import DictRow, dict_row
from psycopg_pool import ConnectionPool
from pydantic import SecretStr
from redis import Redis, RedisError
from ref_common import log
from ref_common.database import TCP_USER_TIMEOUT_MS
from ref_common.sabotage import sabotaged
from ref_common.web import Service

from bud_stack import direct, messages, sidecar
from bud_stack.access import Kubeconfig
from bud_stack.cluster.kubernetes import ClusterError, Kubernetes
from bud_stack.settings import POSTGRES_TIMEOUTS, DatabaseSettings, RedisSettings, ServiceCallSettings
from bud_stack.store import CONNECTION_S
from bud_stack.web import CREDENTIAL, Json

T = TypeVar("T")
CONNECTIONS = 5  # in addition to those of DBOS; no statement holds one for long
RETRY_INTERVAL_S = 1.0  # between two attempts to reach the database or the cache


class ClusterSettings(ServiceCallSettings, DatabaseSettings):
    """The settings of budcluster."""

    service_name: str = "budcluster"
    port: int = 3003
    fernet_key: SecretStr

    def with_redis_if_needed(self) -> "ClusterSettings":
        """Return these settings, extended by the Redis password if there is no Dapr sidecar."""
        return self if self.dapr_url else WithoutSidecar.load()


class WithoutSidecar(ClusterSettings, RedisSettings):
    """The settings of budcluster if DAPR_URL is empty. Only then does it need the Redis password."""


def uses_fake_driver() -> bool:
    """Return whether the sabotage is on that reports success without changing or monitoring any cluster."""
    return bool(sabotaged("cluster-driver-fake"))


class Clients:
    """The clients for PostgreSQL, the Dapr sidecar or Redis, the clusters and the model service."""

    def __init__(self, settings: ClusterSettings, service: Service) -> None:
        self.settings, self._service = settings, service
        self.cipher = Fernet(settings.fernet_key.get_secret_value())
        parameters = settings.connection_parameters(settings.service_name)
        self._pool = ConnectionPool(
            # libpq's shortest connection timeout is 2 s.
            make_conninfo(
                **parameters, options=POSTGRES_TIMEOUTS, tcp_user_timeout=TCP_USER_TIMEOUT_MS, connect_timeout=2
            ),
            connection_class=Connection[DictRow],
            kwargs={"row_factory": dict_row, "autocommit": True},
            min_size=1,
            max_size=CONNECTIONS,
            timeout=CONNECTION_S,
            reconnect_timeout=5,  # after this, the pool stops reconnecting until the next query
            check=ConnectionPool.check_connection,
            open=True,
        )
        self._sidecar = httpx.Client(base_url=settings.dapr_url, timeout=sidecar.TIMEOUT_S, trust_env=False)
        self._cache = Redis(**messages.redis_options(settings)) if isinstance(settings, WithoutSidecar) else None
        self.models = httpx.Client(
            base_url=settings.budmodel_url,
            headers={CREDENTIAL: settings.app_api_token.get_secret_value()},
            timeout=settings.transfer_timeout_s,
            trust_env=False,
        )

    def rows(self, statement: str, *values: Any) -> list[DictRow]:
        """Run an SQL statement, and return its rows. Raise OperationalError if the database is down."""
        with self._pool.connection() as connection:
            cursor = connection.execute(statement, values)
            return cursor.fetchall() if cursor.description else []

    def execute_with_retry(self, statement: str, *values: Any) -> list[DictRow]:
        """Run an idempotent SQL statement, retrying for as long as the database is down, and return its rows."""
        return self.retry_forever(lambda: self.rows(statement, *values))

    def retry_forever(self, operation: Callable[[], T]) -> T:
        """Call the operation, retrying for as long as the database, Redis or the sidecar fails, and return
        its result.
        """
        while True:
            try:
                return operation()
            except (OperationalError, httpx.HTTPError, RedisError):
                self.pause(RETRY_INTERVAL_S)

    def pause(self, seconds: float = 0) -> None:
        """Sleep. If the pod is shutting down, block forever, so that the next pod resumes the job instead."""
        time.sleep(seconds)
        if self._service.draining:
            threading.Event().wait()

    def kubeconfig(self, encrypted_kubeconfig: str) -> Kubeconfig:
        """Decrypt and parse a stored kubeconfig. Raise ClusterError if it is invalid."""
        try:
            return Kubeconfig.read(self.cipher.decrypt(encrypted_kubeconfig).decode())
        except ValueError as error:
            raise ClusterError(f"The access file {error}") from error

    def cluster(self, encrypted_kubeconfig: str) -> Kubernetes:
        """Return a Kubernetes client for a stored kubeconfig."""
        return Kubernetes(self.kubeconfig(encrypted_kubeconfig), self.settings.connect_timeout_s)

    def publish(self, message_id: str, workflow_id: str, event: str, content: Json) -> None:
        """Publish a progress message for budapp. Raise httpx.HTTPError or RedisError if that fails."""
        payload = {"category": "internal", "event": event, "workflow_id": workflow_id, "source": "budcluster"}
        data = {"notification_type": "event", "payload": payload | {"content": {"title": event, **content}}}
        if self._cache is None:
            self._sidecar.post(**sidecar.publish_request(sidecar.PROGRESS, message_id, data)).raise_for_status()
        else:
            direct.publish(self._cache, self.settings.service_name, sidecar.PROGRESS, message_id, data)
        log.event("message_sent", f"{event} is {content['status']}", workflow_id=workflow_id, step=event)

    def store_eta(self, workflow_id: str, minutes: int) -> None:
        """Write a workflow's remaining time to the shared state store. A failure is only logged."""
        key = f"eta:{workflow_id}"
        try:
            if self._cache is None:
                self._sidecar.post(**sidecar.save_state_request(key, minutes)).raise_for_status()
            else:
                direct.save_state(self._cache, key, minutes)
        except (httpx.HTTPError, RedisError):
            log.event("eta_not_stored", "the remaining time is not shared", workflow_id=workflow_id)
