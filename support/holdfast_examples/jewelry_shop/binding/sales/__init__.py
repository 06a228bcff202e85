"""Actions and checks for a shop's inventory, sales, receipts and accounts."""
