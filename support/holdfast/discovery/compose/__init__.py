"""`holdfast init --compose`: `services.py` reads a Compose file, and `draft.py` turns it into a profile."""
