"""Keeps a probe run going for hours, and passes it from one observer to the next, as in a relay race.

`Relay` in relay.py stands in for the run's observer. A `Leg` is the part of the run that one observer executes.
"""
