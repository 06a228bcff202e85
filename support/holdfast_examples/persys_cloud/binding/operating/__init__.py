"""Checks of the platform's operation: schedulers, servers, service discovery, telemetry and load."""
