"""Chooses the cluster that a command uses, and defines what a cluster's provider can do."""
