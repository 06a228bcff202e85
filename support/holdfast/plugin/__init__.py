"""The public API for plugins: `store`, `probe`, `discovery`, `faults`, `postgres` and `system`.

What a module lists in `__all__` stays as it is from release to release. extending.md in the manual has the rest.
"""
