"""What a cluster tells of itself while nothing is changed: `holdfast discover` and `holdfast profile check`."""
