"""The volume provisioner of a node. Standard library only: it runs in a pod, beside the code of `netpol`."""
