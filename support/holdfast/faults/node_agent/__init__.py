"""Faults that the node agent injects. It is a privileged pod that acts only inside the target pods' namespaces.

`effects` has the faults, `fault` their base class, `job` the Job that runs the agent, and `program` the agent itself.
"""
