"""What operators order, and what becomes of it: clusters, models in the cloud, deployed models."""
