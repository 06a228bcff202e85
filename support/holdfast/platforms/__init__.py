"""The only code that knows where instances run: Kubernetes, Docker Compose, or somewhere behind URLs and addresses."""
