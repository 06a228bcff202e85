"""The restore method `pgbackrest`, for a repository host or an object store."""
