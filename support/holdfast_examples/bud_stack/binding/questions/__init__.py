"""Questions to deployed models, and their records."""
