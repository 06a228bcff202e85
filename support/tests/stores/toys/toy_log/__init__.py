"""A toy plugin that uses etcd as a leaderless log, with a writer on each member and a consumer that sees repeats."""
