"""Marks the figures and statements in a report that were inferred rather than measured.

A figure is measured if holdfast observed it on the running system. It is inferred if holdfast concluded it from
a manifest, a label, a setting or a timestamp. Whatever a report does not mark in this way must be measured.
"""

from __future__ import annotations


def mark_inferred(text: str, source: str) -> str:
    """Return the text with a note on what it was inferred from, such as "the manifests".

    An empty source means that it was measured, and leaves the text as it is.
    """
    if not source:
        return text
    return f"{text} (inferred from {source}, not measured)"


def mark_inferred_briefly(text: str, source: str) -> str:
    """Append "(inferred)" to the text, for a narrow table. An empty source means measured, and adds nothing."""
    if not source:
        return text
    return f"{text} (inferred)"
