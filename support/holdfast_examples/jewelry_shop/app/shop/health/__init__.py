"""The health endpoints, and the background checks of the database, the cache and the workers."""
