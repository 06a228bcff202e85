"""Replays of journals that were recorded on a real cluster. See README.md."""
