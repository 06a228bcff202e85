"""What several example systems share."""
