"""What a history of operations means: downtime bounds, checkers and verdicts. Pure code, without I/O."""
