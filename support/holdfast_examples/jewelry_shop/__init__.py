"""The example system jewelry-shop."""
