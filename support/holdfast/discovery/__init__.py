"""Read-only discovery of a cluster: `holdfast discover`."""
