"""Decides what the observer's records prove. Pure code, without I/O.

Everything starts from `attempts.py`, which reads the observer's journal: one `Attempt` for each request or write.

Was the service back in time? Start with `verdict.py`.

    verdict.py          measures one probe, and compares the bounds of its downtime with a limit
    downtime.py         computes those bounds, and accounts for relapses
    own_load.py         finds the failures that holdfast's own traffic has caused
    gaps.py             the periods without any success, for "no interruption longer than ..."
    interruptions.py    those periods joined into the outages that the report lists
    recovery_budget.py  how long the live settings allow a recovery to take

Is every confirmed write still there? Start with `checkers.py`.

    checkers.py         the properties that a store can promise, and the verdict on several of them
    history.py          their input: what clients did, and what was read back
    ledger.py           counts the lost, duplicated, altered and phantom writes at one place
    order.py            the checker of order
    overlap.py          the checker for split brain
    deliveries.py       how long consumers received nothing, and which messages they missed
    restore.py          how much data a restored backup lacks
"""
