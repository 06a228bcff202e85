"""Checks of the workflows that add clusters and cloud models and deploy models."""
