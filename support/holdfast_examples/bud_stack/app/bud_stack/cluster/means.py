"""What the cluster service works with. All of it blocks: its work is done in threads."""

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
from ref_common.database import GONE_MS
from ref_common.sabotage import sabotaged
from ref_common.web import Service

from bud_stack import direct, messages, sidecar
from bud_stack.access import AccessFile
from bud_stack.cluster.kubernetes import Failed, Kubernetes
from bud_stack.settings import PATIENCE, Cached, Stored, Trusted
from bud_stack.store import CONNECTION_S
from bud_stack.web import CREDENTIAL, Json

T = TypeVar("T")
CONNECTIONS = 5  # beside those of DBOS; no statement holds one for long
AGAIN_S = 1.0  # between two attempts to reach the database or the cache


class ClusterService(Trusted, Stored):
    """Of this program."""

    service_name: str = "budcluster"
    port: int = 3003
    fernet_key: SecretStr

    def completed(self) -> "ClusterService":
        """With what else it must be told where it has no sidecar."""
        return self if self.dapr_url else WithoutSidecar.load()


class WithoutSidecar(ClusterService, Cached):
    """Of this program where DAPR_URL is empty: only then does it need the password of the cache."""


def only_pretends() -> bool:
    """Whether clusters are neither changed nor watched, and everything is said to be well."""
    return bool(sabotaged("cluster-driver-fake"))


class Means:
    """Database, sidecar or cache, clusters and the model service."""

    def __init__(self, settings: ClusterService, service: Service) -> None:
        self.settings, self._service = settings, service
        self.safe = Fernet(settings.fernet_key.get_secret_value())
        place = settings.place(settings.service_name)
        self._pool = ConnectionPool(
            make_conninfo(**place, options=PATIENCE, tcp_user_timeout=GONE_MS, connect_timeout=2),  # libpq's least
            connection_class=Connection[DictRow],
            kwargs={"row_factory": dict_row, "autocommit": True},
            min_size=1,
            max_size=CONNECTIONS,
            timeout=CONNECTION_S,
            reconnect_timeout=5,  # seconds after which the pool rests until somebody asks again
            check=ConnectionPool.check_connection,
            open=True,
        )
        self._sidecar = httpx.Client(base_url=settings.dapr_url, timeout=sidecar.ANSWER_S, trust_env=False)
        self._cache = Redis(**messages.place_of_cache(settings)) if isinstance(settings, WithoutSidecar) else None
        self.models = httpx.Client(
            base_url=settings.budmodel_url,
            headers={CREDENTIAL: settings.app_api_token.get_secret_value()},
            timeout=settings.transfer_timeout_s,
            trust_env=False,
        )

    def rows(self, statement: str, *values: Any) -> list[DictRow]:
        """What comes of one statement. Raises OperationalError when the database is away."""
        with self._pool.connection() as connection:
            cursor = connection.execute(statement, values)
            return cursor.fetchall() if cursor.description else []

    def surely(self, statement: str, *values: Any) -> list[DictRow]:
        """The same, however long the database is away; it must do no harm to repeat the statement."""
        return self.patiently(lambda: self.rows(statement, *values))

    def patiently(self, work: Callable[[], T]) -> T:
        """As soon as database and cache allow it."""
        while True:
            try:
                return work()
            except (OperationalError, httpx.HTTPError, RedisError):
                self.pause(AGAIN_S)

    def pause(self, seconds: float = 0) -> None:
        """An instance that was asked to end does not go on from here: its successor will."""
        time.sleep(seconds)
        if self._service.draining:
            threading.Event().wait()

    def access(self, encrypted: str) -> AccessFile:
        """What an access file says that is kept. Raises Failed when it says nothing."""
        try:
            return AccessFile.read(self.safe.decrypt(encrypted).decode())
        except ValueError as error:
            raise Failed(f"The access file {error}") from error

    def cluster(self, encrypted: str) -> Kubernetes:
        """What it opens."""
        return Kubernetes(self.access(encrypted), self.settings.connect_timeout_s)

    def tell(self, name: str, workflow: str, event: str, content: Json) -> None:
        """One message to budapp under this id. Raises httpx.HTTPError or RedisError."""
        payload = {"category": "internal", "event": event, "workflow_id": workflow, "source": "budcluster"}
        data = {"notification_type": "event", "payload": payload | {"content": {"title": event, **content}}}
        if self._cache is None:
            self._sidecar.post(**sidecar.message(sidecar.PROGRESS, name, data)).raise_for_status()
        else:
            direct.publish(self._cache, self.settings.service_name, sidecar.PROGRESS, name, data)
        log.event("message_sent", f"{event} is {content['status']}", workflow_id=workflow, step=event)

    def estimate(self, workflow: str, minutes: int) -> None:
        """Shares how long a workflow will still take; it goes on where that fails."""
        key = f"eta:{workflow}"
        try:
            if self._cache is None:
                self._sidecar.post(**sidecar.value(key, minutes)).raise_for_status()
            else:
                direct.keep(self._cache, key, minutes)
        except (httpx.HTTPError, RedisError):
            log.event("eta_not_stored", "the remaining time is not shared", workflow_id=workflow)
