"""The website's sessions, which are stored only in Redis."""

from typing import Any

from django.contrib.sessions.backends.cache import SessionStore as CacheSessionStore
from django.core.cache import cache
from django_redis import get_redis_connection

_INDEX = "signins:{tenant_id}"


class SessionStore(CacheSessionStore):
    """Django's cache session store, except that cache errors propagate. Otherwise an outage would sign users out."""

    def load(self) -> dict[str, Any]:
        """Return the session's data, or an empty dict if the session does not exist."""
        stored = self._cache.get(self.cache_key)
        if stored is not None:
            return stored
        self._session_key = None
        return {}


def index_session(tenant_id: str, session_key: str, lifetime_s: int) -> None:
    """Add a session to its shop's index in Redis, so that it can be deleted with the shop."""
    redis, key = get_redis_connection("default"), cache.make_key(_INDEX.format(tenant_id=tenant_id))
    redis.sadd(key, cache.make_key(SessionStore.cache_key_prefix + session_key))
    redis.expire(key, lifetime_s)


def clear_shop_cache(tenant_id: str) -> None:
    """Delete the shop's sessions, and every cache key that contains its id."""
    redis = get_redis_connection("default")
    index = cache.make_key(_INDEX.format(tenant_id=tenant_id))
    keys = [*redis.smembers(index), index, *redis.scan_iter(f"{cache.make_key('')}*{tenant_id}*", count=1000)]
    redis.delete(*keys)
