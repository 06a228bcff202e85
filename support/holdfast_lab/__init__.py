"""Makes clusters, delivers the examples to them, and sabotages these. It uses the library, which never imports it."""
