"""Orders workloads, and checks their status, settings, output and repair."""
