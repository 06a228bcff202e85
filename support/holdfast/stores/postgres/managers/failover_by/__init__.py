"""Support for any other failover manager, which holdfast observes only through SQL."""
