"""The public API for plugins.

An application starts at `system`, and may need `traffic`, `checks` and `faults`.
A store starts at `store`, and may need `probe`, `discovery`, `ownership` and `postgres`.

What a module lists in `__all__` stays as it is from release to release. extending.md in the manual has the rest.
"""
