"""The Job that runs holdfast inside the cluster. `commands/test/in_cluster.py` starts it."""
