"""Moved to `holdfast.facts.redaction`. Import that."""

from holdfast.facts.redaction import redact

__all__ = ["redact"]
