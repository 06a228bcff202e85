"""A holdfast plugin that tests etcd through its JSON gateway. Copy it to add a store, and start reading at kind.py."""
