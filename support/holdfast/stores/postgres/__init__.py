"""Support for PostgreSQL, standalone or with a failover manager: discovery, health checks, failovers and restores."""
