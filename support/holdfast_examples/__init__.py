"""The example systems: each folder has a binding, a profile, a reference application and its sabotages."""
