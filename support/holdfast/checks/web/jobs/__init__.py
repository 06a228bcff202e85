"""Checks that the background jobs which a website accepts are completed, even if its workers are interrupted."""
