"""Redis and its forks: alone, with replicas, under Sentinel or an operator, or in Cluster mode."""
