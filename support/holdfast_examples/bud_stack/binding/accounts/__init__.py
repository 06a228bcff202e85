"""Checks of sign-up, sessions, password resets, rate limits, authorization and leaked secrets."""
