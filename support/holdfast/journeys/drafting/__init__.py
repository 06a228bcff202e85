"""Drafts the actions of a profile for `holdfast init`.

Start with `openapi/`, which reads an OpenAPI document, or `recording/`, which reads a HAR file or curl commands.
Both produce the `Draft` of `draft.py`, and name it with `wording.py`. `writer.py` writes the drafts as a new profile,
and `merging.py` adds them to a discovered one.
"""
