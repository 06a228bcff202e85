"""Checks of pods and their probes. Start with `replacement.py` for a lost pod, or `rollout.py` for a release."""
