"""The restore methods. Each folder holds one, and is named after its key under `restore`."""
