"""The public API for plugins.

To add an application, start with the module `system`; you may also need `traffic`, `checks` and `faults`.
To add a store, start with `store`; you may also need `probe`, `discovery`, `faults`, `kube`, `ownership` and `rows`.

The names in each module's `__all__` are stable across releases. See `holdfast docs python-api` for details.
"""
