"""Checks of the shop's authentication, with API tokens and with browser sessions."""
