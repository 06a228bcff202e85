"""The Celery jobs: stock valuations, receipts and gold price updates."""
