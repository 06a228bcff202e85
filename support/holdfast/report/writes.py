"""Moved to `holdfast.facts.writes`. Import that."""

from holdfast.facts.writes import attach_writes

__all__ = ["attach_writes"]
