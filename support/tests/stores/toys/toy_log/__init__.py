"""etcd as a log without a leader: a writer on each member, and a consumer that gets entries again."""
