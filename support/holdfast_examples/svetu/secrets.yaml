# Secrets that the first deployment generates and later ones keep: name -> key -> how the value is generated.
svetu-postgres-credentials: {app-password: random, sync-password: random, auditor-password: random}
listings-postgres-credentials: {app-password: random, sync-password: random, auditor-password: random}
svetu-jwt-signing: {private.pem: rsa}   # only for holdfast, which acts as the identity provider
svetu-jwt: {public.pem: {public_of: svetu-jwt-signing/private.pem}}
