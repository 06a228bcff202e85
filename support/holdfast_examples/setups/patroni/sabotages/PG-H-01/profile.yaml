cluster: {namespace: b-databases}
postgres: {orders: {statefulset: b-orders-db, replicas: 4, service: b-orders-db, patroni: {scope: orders-db}}}
