"""The janitor: runs in the cluster and reverts the faults of dead runs. Imports nothing from holdfast.

It also stops a dead run's probes and Jobs.

It polls the intents in its namespace, and reverts one when it has expired or its run has stopped renewing its Lease. A
Lease is alive while its resourceVersion changes, and an intent's age comes from the API server's clock, so clock skew
does not matter.

Its readiness probe passes only while polling succeeds, and the guards refuse faults while it is not Ready.
"""
