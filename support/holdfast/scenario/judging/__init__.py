"""Turns the measurements of `holdfast.verdicts` into a step's result and into the report's figures.

Start with `judgement.py`, which `Incident.judge` calls.

    judgement.py    picks the worst endpoint, makes its verdict pass or fail the step, and reports it
    lost_writes.py  records and describes the writes that were confirmed and then lost
    outages.py      publishes all outages when the scenario ends, including those that no step has judged
    blame.py        records the findings that caused a step's failure, so that their fixes are shown
"""
