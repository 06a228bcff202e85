"""The console of a run: `formatter` emits events, `board` turns them into lines, and `screen` writes the lines."""
