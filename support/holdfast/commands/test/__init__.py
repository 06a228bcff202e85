"""`holdfast test`: runs behave, on this machine or in a pod, and builds the report. Start with `run.py`."""
