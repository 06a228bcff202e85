"""Connects hello-dd's online store to the steps: its product pages, orders, reports and health check."""
