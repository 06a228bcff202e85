"""The example system bud-stack."""
