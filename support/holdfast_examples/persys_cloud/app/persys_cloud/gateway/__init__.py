"""The gateway: the only way in for customers."""
