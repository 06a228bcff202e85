"""Matches the text of a step to its definition, and works out which faults and traffic the step means."""
