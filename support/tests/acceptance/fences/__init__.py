"""A truth table of connections under NetworkPolicies, and the programs that test it."""
