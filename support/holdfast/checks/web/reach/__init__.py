"""Shows which pods of a website receive the test traffic, so that a fault hits one of them."""
