"""Checks of a HorizontalPodAutoscaler. Start with `autoscaler.py` for its state, or `load_peak.py` for a load test."""
