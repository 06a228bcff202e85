"""Checks of the isolation between the shops (tenants) of one installation."""
