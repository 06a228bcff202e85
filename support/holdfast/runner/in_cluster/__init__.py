"""`holdfast test --in-cluster`: the suite as a Job of the cluster that it tests."""
