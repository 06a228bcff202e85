"""`holdfast uninstall`: reverts a profile's faults, removes its objects, and shared ones that nobody else uses."""
