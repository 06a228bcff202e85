"""The point of sale: tills, sales, receipts, product search and parked baskets."""
