"""The Job that runs the suite inside the cluster. `commands/test/in_cluster.py` starts it."""
