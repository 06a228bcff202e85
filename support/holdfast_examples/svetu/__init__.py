"""The example system svetu."""
