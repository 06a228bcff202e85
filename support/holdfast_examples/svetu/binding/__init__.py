"""What only the marketplace promises: its roll-out, and two stores that stay in step."""
