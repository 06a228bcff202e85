"""The volume provisioner that runs in a pod on each node. It imports only the standard library and `netpol`."""
