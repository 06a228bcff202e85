"""Runs holdfast on real kind clusters, as a user who has only Python and Docker. This is `.ci/run kind`."""
