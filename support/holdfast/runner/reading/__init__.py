"""What a run makes of feature files and of its selection before any scenario begins."""
