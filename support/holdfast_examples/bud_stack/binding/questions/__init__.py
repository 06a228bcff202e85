"""Checks of inference requests, which the features call "questions", and of their usage records."""
