"""Checks and faults that span a whole installation: nodes, volumes, NetworkPolicies, cold starts, diagnosis."""
