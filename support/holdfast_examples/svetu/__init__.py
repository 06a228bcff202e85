"""The example system svetu, a marketplace: its application, manifests, holdfast binding and sabotages."""
