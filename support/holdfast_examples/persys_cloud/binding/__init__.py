"""The logic behind the steps for Persys Cloud, a platform that runs its customers' containers.

A customer sends an order (a request to run a workload) to a gateway. A scheduler stores it as a record in etcd and
assigns it to a server. The server's agent starts the containers in its container engine.
"""
