# Secrets made at delivery and kept at redelivery: name -> key -> how the value is made.
svetu-postgres-credentials: {app-password: random, sync-password: random, auditor-password: random}
listings-postgres-credentials: {app-password: random, sync-password: random, auditor-password: random}
svetu-jwt-signing: {private.pem: rsa}   # for the suite alone: it plays the identity provider
svetu-jwt: {public.pem: {public_of: svetu-jwt-signing/private.pem}}
