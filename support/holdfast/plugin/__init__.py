"""The public API for plugins: `store`, `probe`, `discovery`, `postgres` and `system`. See extending.md in the manual.

What a module lists in `__all__` stays as it is from release to release. This package imports none of its modules.
"""
