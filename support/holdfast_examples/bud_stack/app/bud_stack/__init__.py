"""A platform that deploys and serves AI models: six services, and the server that runs a deployed model."""
