"""The example system persys-cloud: a small container cloud, with its manifests, binding, sabotages and tests."""
