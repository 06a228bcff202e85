"""The in-cluster agent; it imports nothing else from holdfast.

A pod starts from `bootstrap.py` in a ConfigMap, and a run sends it the rest, so any image with Python 3.11 and libpq
can run it. HTTP and RESP are implemented here on purpose: a probe must know whether any byte of its request was sent
before the connection broke ("not applied" or "unknown"), and must be cheap enough not to disturb what it measures.
"""

TOKEN_HEADER = "x-holdfast-token"  # noqa: S105 (not Authorization: the API server's proxy takes that for itself)
