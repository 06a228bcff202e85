"""The copier: keeps the private sellers' listings of both sides equal."""
