orders-db: {password: random}
