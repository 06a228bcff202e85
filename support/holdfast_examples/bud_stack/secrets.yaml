# Secrets made at delivery and kept at redelivery: name -> key -> how the value is made.
bud-postgres:
  {BUDAPP_PASSWORD: random, BUDCLUSTER_PASSWORD: random, BUDMETRICS_PASSWORD: random, READER_PASSWORD: random, FAULT_PASSWORD: random}
bud-redis: {REDIS_PASSWORD: random}
bud-app-api-token: {APP_API_TOKEN: random}   # by which the services know each other
bud-entrance: {TOKEN: random}                # by which an entrance proves that it may name the address of a sender
bud-tokens: {private.pem: rsa}               # signs sessions
bud-cluster-crypto: {FERNET_KEY: fernet}     # for access files at rest
bud-admin: {PASSWORD: random}                # of the operator
