"""The scheduler: assigns workloads to servers, and repairs the workloads that fail."""
