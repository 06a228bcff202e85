pages: {password: random}   # for the account `holdfast`
redis: {password: random}
django: {secret-key: random, database-password: random}
django-admin: {password: random}   # for the account `admin`
