"""Moved to `holdfast.facts.stored_secrets`. Import that."""

from holdfast.facts.stored_secrets import OutputMasker, log_masker

__all__ = ["OutputMasker", "log_masker"]
