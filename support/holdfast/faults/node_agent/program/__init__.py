"""The programs that run in a fault's Job: the node agent, and the one that uncordons a drained node.

They use only the standard library, so any image with Python will do. Their source is shipped in pod annotations, which
are limited to 256 KiB in total.
"""
