"""The example system hello-dd."""
