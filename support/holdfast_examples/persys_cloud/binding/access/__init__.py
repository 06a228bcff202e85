"""Checks of authentication: client certificates, signed messages and GitHub sign-in."""
