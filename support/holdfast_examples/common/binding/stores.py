"""An installation whose database is a PostgreSQL and whose cache is a Redis."""

from __future__ import annotations

from holdfast.scenario.platform.installation import Installation
from holdfast.stores.postgres.kind import PostgresStore
from holdfast.stores.redis.kind import RedisStore


class OnPostgresAndRedis(Installation):
    """Its bindings may use what only these technologies have."""

    @property
    def database(self) -> PostgresStore:
        """The only PostgreSQL."""
        return self.the(PostgresStore)

    @property
    def cache(self) -> RedisStore:
        """The only Redis."""
        return self.the(RedisStore)
