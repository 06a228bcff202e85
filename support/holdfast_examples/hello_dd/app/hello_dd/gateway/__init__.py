"""The way into the store: product pages, orders, reports and a look at the services behind."""
