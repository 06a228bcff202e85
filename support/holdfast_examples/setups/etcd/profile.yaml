# Three etcd members with default timeouts. The key `etcd` needs the package holdfast-etcd (support/plugins/etcd).
promises: [database]
cluster: {namespace: registries}
etcd:
  registry: {statefulset: etcd, replicas: 3, service: etcd}
