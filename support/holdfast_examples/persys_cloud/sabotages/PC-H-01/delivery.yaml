namespace: b-cloud
prefix: b-
