namespace: b-models
prefix: b-
