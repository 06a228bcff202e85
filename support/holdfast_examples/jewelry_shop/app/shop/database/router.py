"""The Django database router, which decides which models get tables."""

# Django REST framework's tokens import the models of these two applications, but the shop has users of its own.
_LIBRARY_ONLY = {"auth", "contenttypes"}


class ShopRouter:
    """Keeps all tables in the `default` database. `platform` is a second connection to the same tables."""

    def allow_migrate(self, db: str, app_label: str, **_hints: object) -> bool:
        """Allow migrations only on the `default` connection, and not for Django's auth and contenttypes apps."""
        return db == "default" and app_label not in _LIBRARY_ONLY

    def allow_relation(self, *_objects: object, **_hints: object) -> bool:
        """Allow relations between rows from either connection, because both use the same database."""
        return True
