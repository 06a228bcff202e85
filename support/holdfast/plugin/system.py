"""The API for adding a system: an application with its own features, steps and profile keys.

The entry point names a `System`. Its profile keys are a `Section`, in which an `Account` names a login and its Secret.
Its steps import from `holdfast` itself, and from `traffic`, `checks` and `faults` of `holdfast.plugin`.
"""

from holdfast.profiles.model import Account
from holdfast.profiles.section import Section
from holdfast.profiles.systems import System

__all__ = [
    "Account",
    "Section",
    "System",
]
