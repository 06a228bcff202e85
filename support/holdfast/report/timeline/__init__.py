"""The timeline of a scenario with a fault. `model.py` has its data, `svg.py` draws it, and `storage.py` attaches it."""
