namespace: b-store
prefix: b-
