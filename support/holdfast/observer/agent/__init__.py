"""The program that runs in the observer's pods. It imports nothing else from holdfast.

A pod starts from `bootstrap.py` in a ConfigMap, and holdfast uploads the rest, so any image with Python 3.11 and libpq
can run it. The clients here never retry. Each knows whether any byte of a request was sent before the connection broke,
which separates a write that has certainly failed from one that may have been applied.
"""

TOKEN_HEADER = "x-holdfast-token"  # noqa: S105 (not Authorization: the API server's proxy takes that for itself)
