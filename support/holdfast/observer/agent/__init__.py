"""The in-cluster agent; it imports nothing else from holdfast.

A pod starts from `bootstrap.py` in a ConfigMap, and a run sends it the rest, so any image with Python 3.11 and libpq
can run it. No client repeats a request, and each knows whether any byte of it was sent before the connection broke
("not applied" or "unknown").
"""

TOKEN_HEADER = "x-holdfast-token"  # noqa: S105 (not Authorization: the API server's proxy takes that for itself)
