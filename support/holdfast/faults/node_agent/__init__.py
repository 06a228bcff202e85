"""Faults that a privileged pod makes from the node, inside the namespaces of the target pods and nowhere else."""
