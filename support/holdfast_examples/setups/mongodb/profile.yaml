# A replica set of three members, using the server's default write concern. Needs the Python extra `mongodb`.
promises: [database]
cluster: {namespace: mongodb}
mongodb:
  orders:
    statefulset: mongodb
    replicas: 3
    service: mongodb
    database: shop
    account: {secret: mongodb/password, user: holdfast}
