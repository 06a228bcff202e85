"""What only bud-stack promises: a platform on which operators deploy models, and customers ask them questions."""
