"""Read-only discovery of a cluster: `holdfast discover` and `holdfast profile check`."""
