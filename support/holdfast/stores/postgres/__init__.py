"""PostgreSQL, alone or under a failover manager."""
