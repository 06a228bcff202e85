"""Restores a store's backup as a temporary "copy" in a separate namespace.

The copy is handled like a fault: it is checked for safety, isolated by NetworkPolicies, recorded for the janitor, and
deleted afterwards.
"""

from holdfast.faults.copies.fault import RestoredCopyFault
lazy from holdfast.faults.copies.objects import COPY
lazy from holdfast.faults.copies.refusals import RESTORES, check_restore_namespace

__all__ = ["COPY", "RESTORES", "RestoredCopyFault", "check_restore_namespace"]
