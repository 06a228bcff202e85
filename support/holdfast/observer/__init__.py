"""The observer: an in-cluster agent that runs queries and probes, and the client that reads its journal.

Start with `observer.py`, the client. It starts a plan of probes (`plan.py`) and returns a run (`run.py`).
`agents.py` installs the pods, and `bundle.py` sends them their code, which is in `agent/`.
"""
