"""Stand-ins for public images."""
