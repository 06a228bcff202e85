"""A PostgreSQL backend for Django that enforces request deadlines, tracks commits, and reconnects after a failover."""
