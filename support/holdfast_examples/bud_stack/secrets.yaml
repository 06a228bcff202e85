# Secrets that the first deployment generates and later ones keep: name -> key -> how the value is generated.
bud-postgres:
  {BUDAPP_PASSWORD: random, BUDCLUSTER_PASSWORD: random, BUDMETRICS_PASSWORD: random, READER_PASSWORD: random, FAULT_PASSWORD: random}
bud-redis: {REDIS_PASSWORD: random}
bud-app-api-token: {APP_API_TOKEN: random}   # authenticates the services to each other
bud-entrance: {TOKEN: random}                # lets an ingress set X-Forwarded-For
bud-tokens: {private.pem: rsa}               # signs sessions
bud-cluster-crypto: {FERNET_KEY: fernet}     # encrypts stored kubeconfigs
bud-admin: {PASSWORD: random}                # of the operator
