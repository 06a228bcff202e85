"""Moved to `holdfast.facts.attach`. Import that."""

from holdfast.facts.attach import attach_measurements, attach_table, attach_text

__all__ = ["attach_measurements", "attach_table", "attach_text"]
