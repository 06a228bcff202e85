"""Runs the example systems on Docker Compose."""
