"""The restore drill, which restores a backup into a separate namespace and compares it with the confirmed writes.

The restored database is called the "copy". A "pin" records what the backup archive held at one moment.
"""
