"""A small online store: a gateway, a stock service, a price service and a worker."""
