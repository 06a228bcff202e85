"""Programs that holdfast runs on the host: finding or fetching them, running them, and the cache of what they build."""
