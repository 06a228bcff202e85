"""holdfast's behave runner: scenario selection, pre-run checks, hooks, parallel workers and the console."""
