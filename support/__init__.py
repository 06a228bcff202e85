"""Makes `support.*` importable in a checkout, for steps of release 15a9604. holdfast/old_names.txt has the names."""

from holdfast import old_names

# Of `support.components.stores`; it has no successor.
WRITERS = {"database": lambda system: system.database.write(), "cache": lambda system: system.cache.write()}

old_names.install(f"{__name__}.")
