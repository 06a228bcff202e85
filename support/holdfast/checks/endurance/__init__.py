"""Keeps traffic measuring for a long time, also when the node of its observer goes away."""
