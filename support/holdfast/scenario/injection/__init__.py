"""Turns the words of a When step into a fault, and injects it."""
