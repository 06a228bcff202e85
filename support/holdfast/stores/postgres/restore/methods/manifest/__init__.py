"""The restore method `manifest`, in which the team's own Kubernetes objects restore the backup."""
