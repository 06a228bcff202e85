"""The inventory: categories, items, and the history of stock changes."""
