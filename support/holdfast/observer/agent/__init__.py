"""The agent that runs inside the cluster; it imports nothing from the rest of the suite.

Shipped with its packages as a ConfigMap, so any image with Python 3.11 and libpq can carry it. HTTP and Redis are
spoken by hand on purpose: a probe must know whether a byte of its request had left when the line broke, which decides
between "surely not applied" and "unknown", and a probe must cost so little that it never disturbs what it measures.
"""
