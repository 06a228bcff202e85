"""Tenants, branches, users, authentication, and the platform administrator's API."""
