"""A platform for AI models: six services, and the program of a deployed model."""
