"""What was written against earlier releases, run against today's library."""
