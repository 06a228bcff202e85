"""What a system needs: an application with features, steps and profile keys of its own.

The entry point names a `System`. Its steps import from `holdfast` itself.
"""

from holdfast.profiles.section import Section
from holdfast.profiles.systems import System

__all__ = ["Section", "System"]
