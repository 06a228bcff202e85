"""Support for Patroni as a failover manager."""
