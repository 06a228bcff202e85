"""A real Docker Engine and stand-ins for public images, built from package mirrors alone. See README.md."""
