"""What the bindings of several example systems share."""
