"""The restore drill, which restores a backup into a separate namespace and compares it with the confirmed writes.

The restored database is called the "copy". To "pin" the archive is to record what it holds at one moment, as an
`ArchiveState`. A "cycle" is a `LossWindow`: how long the settings can keep a write out of the backups.
"""
