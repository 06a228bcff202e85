"""Turns measurements into the verdict of a Then step, and into figures for the report."""
