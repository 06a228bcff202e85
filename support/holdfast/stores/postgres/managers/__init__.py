"""PostgreSQL failover managers. Each folder holds one, and is named after its key in a profile."""
