"""etcd as a store for holdfast, through its JSON gateway over plain HTTP."""
