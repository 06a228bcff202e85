"""What every other folder builds on: errors, paths, waiting, matchers, and readers of files."""
