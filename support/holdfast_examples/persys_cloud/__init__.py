"""The example system persys-cloud."""
