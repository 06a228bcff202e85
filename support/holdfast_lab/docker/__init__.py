"""Clusters whose nodes are Docker containers, created by kind or k3d. Nothing here needs root."""
