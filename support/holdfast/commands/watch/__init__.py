"""`holdfast watch`: measures the profiles' traffic while the team's own change is made.

`plan.py` writes a scenario for each kind of traffic, and `run.py` runs them all at once through the usual runner.
Their steps, in `steps.py`, connect to the `Coordinator` in the caller's process, which runs the command once.
"""
