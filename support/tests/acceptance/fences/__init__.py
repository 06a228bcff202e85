"""The truth table of NetworkPolicies, and what tries it."""
