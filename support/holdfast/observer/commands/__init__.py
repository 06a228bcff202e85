"""Runs a team's client on the machine that runs holdfast. None of this is sent to an observer in a cluster."""
