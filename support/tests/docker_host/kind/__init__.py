"""A stand-in for kind's node image."""
