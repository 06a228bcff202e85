"""Whom the steps of a run hit: listed by `holdfast profile check`, and enforced when a fault is injected."""
