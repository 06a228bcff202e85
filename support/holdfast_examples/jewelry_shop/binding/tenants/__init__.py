"""Several shops on one installation."""
