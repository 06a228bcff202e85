"""Journeys: the actions of a profile, done once in a scenario or again and again as its traffic."""
