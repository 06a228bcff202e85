"""Patroni as the manager of a PostgreSQL."""
