"""The store's API gateway: product pages, orders, reports, and a health check of the backend services."""
