"""The monolith: serves customers over HTTP, by itself or through the listings service."""
