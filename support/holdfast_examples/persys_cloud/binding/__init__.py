"""Persys Cloud: customers order containers at a gateway, and the platform keeps them running on its servers."""
