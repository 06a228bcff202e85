"""Checks and faults for the shop's Celery jobs: stock valuations and gold price updates."""
