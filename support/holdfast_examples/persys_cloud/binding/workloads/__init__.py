"""What customers order, and what becomes of it."""
