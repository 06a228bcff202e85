"""The agent: runs the workloads of one server in its container engine."""
