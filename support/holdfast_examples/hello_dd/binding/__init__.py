"""What only the online store promises: its pages, orders, reports and its health check."""
