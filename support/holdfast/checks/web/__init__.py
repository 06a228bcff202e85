"""The checks of a website.

Start with `generic_system.py`, the installation of a website that only a profile describes. `visitors.py` starts its
usual traffic, and `customers.py` the journeys that a step names (see `holdfast.journeys`). After a fault,
`read_back.py` checks the writes, `sessions.py` the sign-ins, and `jobs/` the background work.
"""
