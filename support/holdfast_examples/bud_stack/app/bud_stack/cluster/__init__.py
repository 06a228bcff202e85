"""budcluster, the service that runs budapp's jobs in Kubernetes clusters, step by step."""
