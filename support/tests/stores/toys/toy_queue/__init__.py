"""A Redis Stream as a queue with a consumer group."""
